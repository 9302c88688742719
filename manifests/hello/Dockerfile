# A web server that says which pod it is. It needs no registry, only a static busybox:
#   cp /bin/busybox manifests/hello && orch image build -t hello:1 manifests/hello
FROM scratch
COPY busybox /bin/
RUN ["/bin/busybox", "--install", "-s", "/bin"]
RUN mkdir -p /www /etc && mkdir -m 1777 /tmp && echo 'root:x:0:0:root:/:/bin/sh' >/etc/passwd
COPY --chmod=755 start /
EXPOSE 8080
CMD ["/start"]
