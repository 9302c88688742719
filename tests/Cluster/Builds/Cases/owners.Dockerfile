FROM build-base
COPY --chown=app:staff app/lib /named/lib
COPY --chown=app one.txt /user-only
COPY --chown=12:34 one.txt /numbers/below/
COPY --chmod=640 one.txt /mode/file
COPY --chmod=750 --chown=1000:50 app/lib /tmp/
USER app
RUN id >/tmp/id && echo "$HOME" >/tmp/home && umask >/tmp/umask
COPY one.txt /still-root
USER 4321:99
RUN touch /tmp/numeric
