FROM build-base AS tools
RUN mkdir /tools && echo tool >/tools/tool

FROM build-base
# buildah keeps the directory that it makes for a secret.
RUN mkdir /run/secrets
RUN --mount=type=bind,source=app/lib,target=/mnt cp -r /mnt /from-context
RUN --mount=type=bind,from=tools,source=/tools,target=/mnt cp /mnt/tool /from-stage
RUN --mount=type=cache,target=/mnt echo cached >/mnt/file
RUN --mount=type=cache,target=/mnt cp /mnt/file /from-cache
RUN --mount=type=tmpfs,target=/mnt touch /mnt/lost
RUN --mount=type=secret,id=token wc -c </run/secrets/token >/secret-length
