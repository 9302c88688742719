# The image of eng/postgres-image.sh has psql and busybox.
FROM postgres:15
COPY --chmod=755 www /www
USER postgres
CMD ["busybox", "httpd", "-f", "-v", "-p", "8080", "-h", "/www"]
