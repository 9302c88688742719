FROM build-base
COPY --link --chown=12:34 app/lib /linked/lib
COPY --link one.txt /var/lib/
COPY --link one.txt /var/lib/
COPY --parents app/lib/./deep/b.txt app/**/a.txt /parents/
COPY --exclude=deep --exclude=*.md app/lib t*.* /excluded/
COPY --chmod=u=rwX,go=X app/lib /tmp/
COPY nothing* /nothing/
ADD --unpack=false archive.tar /
ARG FILE=name.tar.gz
ENV TRIMMED="${FILE%.*} ${FILE%%.*} ${FILE#*.} ${FILE##*.} ${FILE/a/A} ${FILE//a/A}"
EXPOSE 8000-8001/udp
RUN --network=none --mount=type=secret,id=token,env=TOKEN --mount=target=/new/context,rw \
    echo ${#TOKEN} >/length && rm /new/context/one.txt
