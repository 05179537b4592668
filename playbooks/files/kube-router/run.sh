#!/bin/sh
# Runs kube-router. Its rules stay while a pod is replaced, and are removed only together with the DaemonSet.
# kube-router's own --cleanup-config would also delete the IPVS entries and the sets of other programs.
account=/var/run/secrets/kubernetes.io/serviceaccount

is_uninstalled() {
    server=$KUBERNETES_SERVICE_HOST
    case $server in *:*) server="[$server]" ;; esac
    url="https://$server:$KUBERNETES_SERVICE_PORT/apis/apps/v1/namespaces/$(cat $account/namespace)/daemonsets/kube-router-policies"
    sed 's/^/Authorization: Bearer /' $account/token |
        curl --silent --globoff --max-time 4 --retry 2 --cacert $account/ca.crt --header @- "$url" |
        grep -Eq '"reason": ?"NotFound"|"deletionTimestamp":'
}

remove_rules() {
    own='KUBE-(ROUTER|POD-FW|NWPLCY)-[^ ]*'
    for program in iptables ip6tables; do
        saved=$($program-save -t filter) || continue
        {
            echo '*filter'
            for edit in "s/^-A ((INPUT|OUTPUT|FORWARD) .*-j $own)\$/-D \1/p" "s/^:($own) .*/-F \1/p" "s/^:($own) .*/-X \1/p"; do
                printf '%s\n' "$saved" | sed -En "$edit"
            done
            echo COMMIT
        } | $program-restore --wait --noflush
    done
    sleep 2 # the kernel releases the sets of deleted rules later
    for set in $(ipset list -name | grep -E '^(inet6:)?(KUBE-(SRC|DST)-|kube-router-local-pods)'); do
        ipset destroy "$set"
    done
}

stop() {
    kill "$router"
    wait "$router"
    if is_uninstalled; then remove_rules; fi
    exit 0
}

/usr/local/bin/kube-router "$@" &
router=$!
trap stop TERM
wait "$router"
