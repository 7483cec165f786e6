# An image of your own host, here samples/WebCounter. Build from the repository root:
#   docker build -f deploy/own-host/Dockerfile -t counter:0.1.0 .
FROM mcr.microsoft.com/dotnet/sdk:10.0 AS build
WORKDIR /source
COPY . .
RUN dotnet publish samples/WebCounter -c Release -o /app
# The operator's commands. Outside this repository, run `dotnet tool install AkkaRaft.Tool --prerelease --tool-path /opt/akkaraft`.
RUN dotnet publish src/AkkaRaft.Node -o /opt/akkaraft

FROM mcr.microsoft.com/dotnet/aspnet:10.0
COPY --from=build /app /app
COPY --from=build /opt/akkaraft /opt/akkaraft
ENV PATH=/opt/akkaraft:$PATH
RUN mkdir /var/lib/counter && chown "$APP_UID" /var/lib/counter
USER $APP_UID
WORKDIR /app
ENTRYPOINT ["dotnet", "/app/WebCounter.dll"]
