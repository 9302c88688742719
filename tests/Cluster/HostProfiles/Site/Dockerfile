FROM scratch
COPY --chmod=755 busybox probe.sh /bin/
# The links are for the host's curl: busybox cannot verify a certificate.
RUN ["/bin/busybox", "sh", "-ec", "/bin/busybox --install -s /bin; ln -s usr/lib usr/lib64 /; mkdir /www; timeout 30 wget -Y off -qP /www http://www.outside.example/large"]
ENV PATH=/bin
USER 1000
CMD ["httpd", "-f", "-p", "8080", "-h", "/www"]
