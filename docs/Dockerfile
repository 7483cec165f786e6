# An image of akkaraft, built in the repository's folder: docker build -f docs/Dockerfile -t akkaraft .
# docs/guide/operations.md tells how to run it.
FROM mcr.microsoft.com/dotnet/sdk:10.0 AS build
WORKDIR /source
COPY . .
RUN dotnet build src/AkkaRaft.Node -c Release

FROM mcr.microsoft.com/dotnet/aspnet:10.0
COPY --from=build /source/src/AkkaRaft.Node/bin/Release/net10.0 /opt/akkaraft
# The node's data directory is data/ID in this folder; the user is the image's own, which is not root.
RUN mkdir /var/lib/akkaraft && chown "$APP_UID" /var/lib/akkaraft
USER $APP_UID
WORKDIR /var/lib/akkaraft
VOLUME /var/lib/akkaraft
ENV DOTNET_EnableDiagnostics=0
EXPOSE 4051
# A leader transfers its leadership on it.
STOPSIGNAL SIGTERM
ENTRYPOINT ["/opt/akkaraft/akkaraft"]
CMD ["node", "--config", "/etc/akkaraft/node.conf"]
