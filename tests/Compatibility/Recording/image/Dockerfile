FROM scratch
COPY note /note
