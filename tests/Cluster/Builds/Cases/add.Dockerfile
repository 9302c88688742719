FROM build-base
ADD archive.tar /plain
ADD archive.tar.gz /gzip/
ADD --chmod=700 archive.tar /keeps-modes/
ADD archive.tar.xz /xz/
ADD archive.tar.bz2 /bzip2/
ADD plain.gz one.txt /not-archives/
ADD app/lib /directory
COPY archive.tar /copied/
