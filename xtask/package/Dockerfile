# The build context is the unpacked archive of `cargo xtask package program`. See docs/guides/install.md.
FROM gcr.io/distroless/static-debian12:nonroot

LABEL org.opencontainers.image.title="agencysh"
LABEL org.opencontainers.image.licenses="Apache-2.0 AND LGPL-2.1-or-later"
COPY bin /usr/bin
COPY share/doc /usr/share/doc

# Kubernetes needs a number to verify `runAsNonRoot`.
USER 65532:65532
ENV HOME=/tmp
WORKDIR /tmp
ENTRYPOINT ["/usr/bin/agencysh"]
