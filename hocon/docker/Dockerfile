# Build from the repository's root: docker build -f hocon/docker/Dockerfile -t actorcluster:local .
FROM mcr.microsoft.com/dotnet/sdk:11.0 AS build
WORKDIR /source
COPY Directory.*.props Directory.Build.targets .editorconfig ./
COPY hocon/reference.conf hocon/
COPY src/ src/
RUN dotnet publish src/ActorCluster.Server -c Release -o /app

FROM mcr.microsoft.com/dotnet/aspnet:11.0
COPY --from=build /app /app
COPY hocon/docker/node.conf /etc/actorcluster/node.conf

# A new named volume takes the owner of the folder that it covers.
RUN ln -s /app/ActorCluster.Server /usr/local/bin/actorcluster \
    && install -d -o 1654 -g 1654 -m 0700 /var/lib/actorcluster /mnt/backups /mnt/tls

# The base image's user "app". Kubernetes can only verify that a number is not root.
USER 1654:1654
EXPOSE 2379 8081 4053
ENTRYPOINT ["actorcluster"]
CMD ["node", "--config", "/etc/actorcluster/node.conf"]
