# Build from the repository root. User 1654 must be able to read /etc/akkaraft; see docs/guide/program.md for node.conf.
#   docker build -f deploy/Dockerfile -t akkaraft .
#   docker run -d --network host --stop-timeout 30 --restart unless-stopped \
#     -v /etc/akkaraft:/etc/akkaraft:ro -v raft:/var/lib/akkaraft akkaraft
# When all nodes of a new cluster run, form it once with `akkaraft form`.
FROM mcr.microsoft.com/dotnet/sdk:10.0 AS build
WORKDIR /source
COPY . .
RUN dotnet publish src/AkkaRaft.Node -o /app

FROM mcr.microsoft.com/dotnet/aspnet:10.0
COPY --from=build /app /opt/akkaraft
# The node runs as the image's non-root user and stores its data in /var/lib/akkaraft/data/ID.
RUN mkdir /var/lib/akkaraft && chown "$APP_UID" /var/lib/akkaraft
USER $APP_UID
WORKDIR /var/lib/akkaraft
VOLUME /var/lib/akkaraft
ENV DOTNET_EnableDiagnostics=0 PATH=/opt/akkaraft:$PATH
EXPOSE 4051
# On SIGTERM, a leader transfers leadership before it exits.
STOPSIGNAL SIGTERM
ENTRYPOINT ["/opt/akkaraft/akkaraft"]
CMD ["node", "--config", "/etc/akkaraft/node.conf"]
