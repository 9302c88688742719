FROM build-base AS tools
RUN mkdir /tools && echo tool >/tools/tool

FROM build-base
# buildah deletes an empty directory that was mounted on, and keeps the parent that it makes for a secret.
RUN mkdir /mnt /run/secrets && touch /mnt/hidden /run/secrets/other
RUN --mount=type=bind,source=app/lib,target=/mnt cp -r /mnt /from-context
RUN --mount=type=bind,from=tools,source=/tools,target=/mnt cp /mnt/tool /from-stage
RUN --mount=type=cache,target=/mnt echo cached >/mnt/file
RUN --mount=type=cache,target=/mnt cp /mnt/file /from-cache
RUN --mount=type=tmpfs,target=/mnt touch /mnt/lost
RUN --mount=type=secret,id=token wc -c </run/secrets/token >/secret-length
