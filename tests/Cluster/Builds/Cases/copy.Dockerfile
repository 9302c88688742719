FROM build-base
COPY app /app
COPY app/lib/ /var/lib/
COPY one.txt /renamed
COPY one.txt two.txt /several/
COPY one.txt /tmp
COPY *.txt /glob/
COPY t?o.tx[a-z] app/*/a.txt /classes/
COPY ["with space/a b.txt", "/json form/"]
COPY file-link /followed
COPY lib-link /followed-directory
COPY lib-link/deep/b.txt /through-link
COPY app/main.sh /bin/
COPY two.txt /renamed
WORKDIR /work
COPY three.md .
COPY three.md ../up/new/name
