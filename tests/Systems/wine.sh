#!/usr/bin/env bash
# Runs orch for Windows under Wine, against a real orchd.
set -euo pipefail
source tests/Systems/common.sh
work=$1
export PATH=$PWD/artifacts/bin:$PATH TMPDIR=$work ORCH_CONFIG=$work/data/admin.json LANG=C.UTF-8
export ORCHD_DATA_DIR=$work/data ORCHD_RUN_DIR=$work/run ORCHD_KUBELET_DIR=$work/kubelet
export WINEPREFIX=$work/wine WINEDEBUG=-all
unset DISPLAY KUBECONFIG
unzip -q artifacts/clients/orch-*-win-x64.zip -d "$work"
program=(env -u ORCH_CONFIG /usr/lib/wine/wine64 "$work"/orch-*-win-x64/orch.exe)
win() { timeout 300 "${program[@]}" "$@"; }

mkdir "$WINEPREFIX"
wineserver -p
WINEDLLOVERRIDES=mscoree,mshtml= /usr/lib/wine/wine64 winecfg -v win10 >"$work/wine.log" 2>&1
start_cluster
project="$WINEPREFIX/drive_c/Büro 1/shop"
mkdir -p "$project"/{conf/sub,data/sub}
cp /bin/busybox "$project/"
cd "$project"

# Wine can't import the elliptic-curve key of a client certificate, so a token authenticates.
orch apply -f - >/dev/null <<'END'
{apiVersion: v1, kind: ServiceAccount, metadata: {name: laptop}}
---
apiVersion: v1
kind: Secret
type: kubernetes.io/service-account-token
metadata: {name: laptop, annotations: {kubernetes.io/service-account.name: laptop}}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata: {name: laptop}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: cluster-admin}
subjects: [{kind: ServiceAccount, name: laptop, namespace: default}]
END
token() { orch get secret/laptop -o json | jq -er .data.token | base64 -d; }
jq --arg token "$(eventually token)" '.contexts[] |= (del(.certificate, .key) | .token = $token)' "$ORCH_CONFIG" >../login.json
openssl req -x509 -newkey rsa:2048 -nodes -subj /CN=other -keyout "$work/other.key" -out "$work/other.crt" 2>/dev/null
jq --rawfile other "$work/other.crt" '.contexts[].roots = $other' ../login.json >../other.json

check "rejects a server of another CA" "error: " fails win --kubeconfig ../other.json get nodes
check "imports a context" "" win config import '..\login.json'
# Wine turns an access control list into a mode, and gives the group a part of the user's rights.
check "hides it from other users" "7?0" stat -c %a "$WINEPREFIX"/drive_c/users/*/AppData/Roaming/orch/config.json

crlf() { sed 's/$/\r/' >"$1"; }
crlf Dockerfile <<'END'
FROM scratch
COPY busybox /bin/
RUN ["/bin/busybox", "--install", "-s", "/bin"]
COPY . /app
RUN <<SCRIPT
test ! -e /app/.env && stat -c 'mode %a' /app/conf/sub/grüße
SCRIPT
CMD ["sleep", "9999"]
END
crlf .dockerignore <<<$'.env\nbusybox.*'
crlf .env <<<'WORD=grüße'
crlf script.sh <<<'#!/bin/sh'
echo configured >conf/sub/grüße
echo synced >data/sub/file
crlf compose.yaml <<'END'
services:
  web:
    build: .
    platform: linux/amd64
    restart: always
    stop_grace_period: 1s
    environment: {WORD: "<$WORD>"}
    volumes: ['.\conf:/conf:ro', 'C:\Büro 1\shop\data:/data']
END
crlf cron.yaml <<'END'
apiVersion: batch/v1
kind: CronJob
metadata: {name: nightly, annotations: {word: grüße}}
spec:
  schedule: 0 3 * * *
  timeZone: Europe/Berlin
  jobTemplate: {spec: {template: {spec: {restartPolicy: Never, containers: [{name: main, image: "web:1"}]}}}}
END

check "status" "No problems" win status
check "plans" "nightly" win plan -f '.\cron.yaml'
check "applies standard input, with a time zone" "created" win apply -f - <cron.yaml
orch get cronjob/nightly -o yaml | sed 's/0 3/0 4/' >edited.yaml
EDITOR='copy /y "edited.yaml"' check "edits" "edited" win edit cronjob/nightly
check "reads and prints UTF-8" "word: grüße*0 4" win get cronjob/nightly -o yaml
check "builds" "mode 755*script.sh has CRLF*web:1 built" win image build -t web:1 --platform linux/amd64 'c:\Büro 1\shop'
check "compose up" "" win compose up -d --wait
check "its variables and mounts" "<grüße>?configured?synced" win compose exec -T web sh -c 'echo $WORD; cat /conf/sub/grüße /data/sub/file' </dev/null
pod=$(orch get pods -n shop -o name | sed -n 's|.*/web|web|p')
check "pipes bytes unchanged" "$(md5sum <busybox)" win exec -i -n shop "$pod" -- md5sum <busybox
check "cp to a pod" "" win cp 'C:\Büro 1\shop\conf' "shop/$pod:/data"
check "compose cp from it" "" win compose cp web:/data 'C:\back'
check "both arrive" "configured" cat ../../back/conf/sub/grüße
orch exec -n shop "$pod" -- touch '/data/..\outside'
check "cp skips a name with a backslash" "Windows does not allow" fails win cp "shop/$pod:/data" '.\copy'
check "compose cp too" "Windows does not allow" win compose cp web:/data '.\copy2'
check "and both copy the rest, and no more" "" test -e copy/sub/file -a -e copy2/sub/file -a ! -e outside

terminal() { tmux -u -S "$work/tmux" "$@"; }
shows() { terminal capture-pane -p | grep -- "$1" || { terminal capture-pane -p; false; }; }
terminal new-session -d -x 100 -y 30 "${program[@]}" exec -it -n shop "$pod" -- sh
check "exec -it: a prompt" "" eventually shows '#'
terminal send-keys 'stty size; head -n 1 | od -An -tx1; cat; echo end-$?' Enter
check "exec -it: the size" "" eventually shows '30 100'
terminal send-keys ü Enter
check "exec -it: keys arrive as UTF-8" "" eventually shows 'c3 bc 0a'
# Ctrl-C can't be tested: under Wine it is a signal, even in raw mode.
terminal send-keys C-d
check "exec -it: Ctrl-D reaches the container" "" eventually shows end-0
terminal kill-server || true

check "saves a backup" "" win cluster backup 'C:\cluster.backup'
check "hides it from other users" "7?0" stat -c %a ../../cluster.backup
check "compose down" "" win compose down -v </dev/null
stop_cluster
orchd reset --keep-data --pod-log-dir none >/dev/null
summarize
