ARG IMAGE=build-base
ARG GIVEN=default
ARG GLOBAL=global
FROM $IMAGE AS builder
ARG GIVEN
ARG LOCAL=local-$GIVEN
ENV KEPT=$LOCAL
RUN mkdir -p /out/sub && echo "$GIVEN $LOCAL [$GLOBAL]" >/out/args && echo x >/out/sub/a \
    && ln /out/sub/a /out/sub/b && ln -s /out/args /out/link && chown -R 5:6 /out/sub
ONBUILD RUN echo triggered >/trigger

FROM build-base AS unused
RUN false

FROM builder AS child
RUN echo "$KEPT" >/out/inherited

FROM build-base AS target
ARG TARGETOS
ARG TARGETARCH
COPY --from=child /out /from-child
COPY --from=child /trigger /
COPY --from=0 /out/link /followed
COPY --from=build-base /etc/group /from-image
RUN echo "$TARGETOS/$TARGETARCH" >/platform
ENTRYPOINT ["/bin/true"]

FROM build-base
RUN false
