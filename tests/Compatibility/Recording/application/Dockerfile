FROM hello:1
COPY Dockerfile /built-from
