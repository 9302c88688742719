FROM build-base
COPY docs /docs
COPY logs /logs
COPY . /all
