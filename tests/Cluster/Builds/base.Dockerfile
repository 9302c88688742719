FROM scratch
COPY busybox /usr/bin/
RUN ["/usr/bin/busybox", "--install", "-s", "/usr/bin"]
RUN ["/usr/bin/ln", "-s", "usr/bin", "/bin"]
# buildah leaves its mount points in an image that lacks them.
COPY base/ /
RUN mkdir -p /var/lib/old && mkdir -m 1777 /tmp && touch /var/lib/old/a /var/lib/gone
ENV BASE=base PATH=/usr/bin:/base
LABEL base=yes
EXPOSE 1
CMD ["sh"]
