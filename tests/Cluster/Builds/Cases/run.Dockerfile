FROM build-base
RUN rm /var/lib/gone && rm -r /var/lib/old && mkdir /var/lib/old && touch /var/lib/old/new
RUN echo one >/a && ln /a /b && ln -s a /c && mkfifo /fifo && chmod 2711 /a \
    # a comment inside
    && mkdir -p /moved/sub && echo two >/moved/sub/file
RUN mv /moved /here && rm /c && mkdir /c && chown 3000000:3000001 /fifo
RUN rm -r /here/sub && echo file >/here/sub
WORKDIR /made/by
WORKDIR workdir
RUN pwd >pwd
RUN ["sh", "-c", "echo \"$0\" >exec-form", "$BASE"]
SHELL ["/usr/bin/env", "FROM_SHELL=1", "sh", "-c"]
RUN echo "$FROM_SHELL" >shell
RUN true
