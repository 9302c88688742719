#!/bin/sh
# The editor of the sessions: what a person would type, by the kind of object.
[ "${SSL_CERT_FILE:-}" != /dev/null ] || exit 9 # orch does without public authorities, but an editor may need them
case $(grep '^kind:' "$1") in
*Deployment) sed -i 's/replicas: 2/replicas: 5/' "$1" ;;
*Service) sed -i 's/  selector:/  selektor:/' "$1" ;;
*ConfigMap) : >"$1" ;;
*ReplicaSet) sed -i -e '/save it again/d' -e 's/replicas: 0/replicas: 3/' "$1" ;;
*Node) exit 7 ;;
esac
