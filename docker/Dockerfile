# syntax=docker/dockerfile:1
# Blockring in an image: `docker build -f docker/Dockerfile .` from the root of the repository.
# Targets: node (the default), and demo, which fills a bucket with sample files.

# ---- build: every jar, by the build that developers use. The cache mount keeps Maven's downloads between builds.
FROM eclipse-temurin:25.0.3_9-jdk-noble AS build
WORKDIR /src
COPY . .
RUN --mount=type=cache,target=/root/.m2 ./mvnw -B -ntp -pl cache-node,cachectl-cli,cache-mount,demo -am package -Dmaven.test.skip=true -Dspotless.check.skip=true
RUN --mount=type=cache,target=/root/.m2 packaging/release.sh --no-deb "$(uname -m)"

# ---- release: the tarball. `--build-context release=target/release` takes one that exists, and skips the build.
FROM scratch AS release
COPY --from=build /src/target/release/ /

# ---- demo: sample files for a bucket. Only for docker/compose.yaml.
FROM eclipse-temurin:25.0.3_9-jre-noble AS demo
COPY --from=build /src/demo/target/demo.jar /opt/blockring-demo/demo.jar
COPY --from=build /src/demo/target/lib /opt/blockring-demo/lib
USER 10001:10001
ENTRYPOINT ["java", "-XX:MaxRAMPercentage=50", "-cp", "/opt/blockring-demo/demo.jar", "io.blockring.demo.SampleUpload"]

# ---- node: the release's tarball, which has its own Java runtime.
FROM debian:12.11-slim AS node
ARG VERSION=development
ARG REVISION=unknown
LABEL org.opencontainers.image.title="Blockring" \
      org.opencontainers.image.description="A distributed read cache for the model and dataset files of GPU fleets" \
      org.opencontainers.image.licenses="Apache-2.0" \
      org.opencontainers.image.version="${VERSION}" \
      org.opencontainers.image.revision="${REVISION}"
# A fixed uid, so that volumes keep their owner from image to image. No shell, no home but its state.
RUN groupadd --gid 10001 blockring && useradd --uid 10001 --gid 10001 --no-create-home --home-dir /var/lib/blockring --shell /usr/sbin/nologin blockring
RUN install -d -o 10001 -g 10001 -m 0750 /var/lib/blockring /var/cache/blockring
RUN --mount=type=bind,from=release,target=/release tar -C /opt -xzf /release/blockring-*-linux-"$(uname -m)".tar.gz
# The launcher and the node size themselves by the container's limits: see docs/operate/limits.md.
ENV PATH="/opt/blockring/bin:${PATH}" \
    HOME=/var/lib/blockring \
    BLOCKRING_NODE_STATE_DIR=/var/lib/blockring
USER 10001:10001
# The node's id and cluster state; blocks. Both must outlive the container.
VOLUME ["/var/lib/blockring", "/var/cache/blockring"]
# S3, blocks, control, admin, membership
EXPOSE 7070 7071 7072 7073 5701
# The node answers SIGTERM by closing its store and ends with 0; give it more than Docker's 10 s when disks are slow.
STOPSIGNAL SIGTERM
HEALTHCHECK --interval=10s --timeout=10s --start-period=60s --retries=3 CMD ["/opt/blockring/bin/healthcheck"]
ENTRYPOINT ["/opt/blockring/bin/cachectl"]
CMD ["serve"]
