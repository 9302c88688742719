FROM build-base
MAINTAINER Somebody <somebody@example.com>
ENV A=1 B="two words" C=three\ words D='$A'
ENV LEGACY value with spaces
ENV A=2 E=$A F=${MISSING:-default} G=${A:+set} H=\$A PATH=/extra:$PATH
LABEL "quoted key"="a \"value\"" version=$A base=replaced
EXPOSE 80 53/udp
VOLUME /data /more
VOLUME ["/json"]
STOPSIGNAL SIGQUIT
HEALTHCHECK --interval=1m30s --timeout=3s --start-period=5s --retries=4 CMD wget -q localhost || exit 1
WORKDIR /srv/$A
USER app:staff
ONBUILD RUN echo later
ENTRYPOINT ["/bin/echo", "a"]
CMD in shell form
