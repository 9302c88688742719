# syntax=docker/dockerfile:1
FROM build-base
ARG NAME=world
RUN <<END
echo one >/script
echo "$NAME" >>/script
END
RUN <<'END'
#!/usr/bin/awk -f
BEGIN { print "awk" >"/interpreter" }
END
RUN cat <<FIRST >/first && cat <<-'SECOND' >/second
$NAME
FIRST
	$NAME
	SECOND
COPY <<END /expanded
"hello" $NAME \$NAME
END
COPY --chmod=755 <<"a.sh" <<-b.txt /several/
$NAME
a.sh
	tabs
b.txt
