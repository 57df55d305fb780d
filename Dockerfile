# The image of Ensemble: one program for servers, operator and command line.
#   docker build -t ensemble:0.7.0 .
#   docker build -t ensemble:0.7.0-root --target root .
# The base gives Debian and the user `node`; the runtime itself is the one of package-lock.json,
# so that the image runs on exactly the Node.js that the tests ran on.
ARG BASE_IMAGE=official
# A base for another processor, together with NODE_ARCH. Only the stage `system` is emulated then.
ARG SYSTEM_IMAGE=${BASE_IMAGE}

# A stage of its own, because Dependabot does not read arguments.
FROM node:24-bookworm-slim AS official

FROM ${BASE_IMAGE} AS build
WORKDIR /build
COPY package.json package-lock.json ./
RUN npm ci --no-audit --no-fund
COPY . .
RUN npm run build && npm run sbom && chmod +x dist/main/ensemble.js

FROM ${BASE_IMAGE} AS runtime
WORKDIR /runtime
COPY package-lock.json ./
ARG NODE_ARCH
RUN version=$(node -p "require('./package-lock.json').packages['node_modules/node'].version") \
  && npm pack --silent "node-linux-${NODE_ARCH:-$(node -p process.arch)}@$version" \
  && tar -xzf ./*.tgz --no-same-owner package/bin/node package/LICENSE

FROM ${SYSTEM_IMAGE} AS system
# These programs are for the health checks that people have written for ZooKeeper's images.
# Node.js has its own certificate authorities; those of the base may be the builder's.
RUN apt-get update -qq \
  && apt-get install -y -qq --no-install-recommends curl netcat-openbsd openssl wget \
  && apt-get purge -y -qq ca-certificates \
  && rm -rf /var/lib/apt/lists/* /var/cache/apt/* /var/cache/debconf/*-old /var/lib/dpkg/*-old \
    /var/log/apt/* /var/log/dpkg.log /etc/ssl/certs/* /opt/yarn* /usr/local/bin/* \
    /usr/local/include/node /usr/local/lib/node_modules
COPY bin /tmp/bin
RUN ln -s /opt/ensemble/dist/main/ensemble.js /usr/local/bin/ensemble \
  && /tmp/bin/image/install.sh \
  && rm -r /tmp/bin \
  && for name in zookeeper appuser; do \
    echo "$name:x:1000:1000::/home/node:/bin/bash" >>/etc/passwd; echo "$name:x:1000:" >>/etc/group; done

# A copy, because the layers of the base would keep what the stage above has removed.
FROM scratch AS image
COPY --from=system / /
COPY --from=runtime /runtime/package/bin/node /usr/local/bin/node
COPY --from=runtime /runtime/package/LICENSE /usr/local/share/doc/node/
WORKDIR /opt/ensemble
ENV NODE_ENV=production ENSEMBLE_IN_IMAGE=true \
  PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin
COPY package.json LICENSE ./
COPY --from=build /build/dist ./dist
# The packages are bundled, so a scanner learns of them only here.
COPY --from=build /build/sbom.cdx.json ./
COPY docs ./docs
# A number, not a name: Kubernetes checks `runAsNonRoot` without looking into the image.
USER 1000:1000
# Compose hands a container's unnamed volumes only to an image that declares them too.
VOLUME ["/data", "/datalog", "/logs"]
EXPOSE 2181 2888 3888 7000 8080
HEALTHCHECK --interval=10s --timeout=10s --start-period=60s CMD ["ensemble-healthcheck"]
# Runs `ensemble` with the arguments, unless they name a shell or a script. See docs/operate/image.md.
ENTRYPOINT ["ensemble-entrypoint"]
CMD ["container"]

# Replaces any of the three images. The plain tag cannot: Kubernetes refuses root under
# `runAsNonRoot`, and these volumes would hide the data of a 0.2.0 that had /var/lib/zookeeper mounted.
FROM image AS root
USER 0:0
ENV ENSEMBLE_DROP_ROOT=true
VOLUME ["/var/lib/zookeeper/data", "/var/lib/zookeeper/log", "/etc/zookeeper/secrets"]

FROM image
