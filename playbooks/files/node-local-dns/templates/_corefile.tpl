{{- define "corefile" -}}
{{- $own := first .Values.addresses -}}
{{ .Values.domain }} {
    bind {{ join " " .Values.addresses }}
    errors
    prometheus :9253
    cache 5
    forward . __PILLAR__CLUSTER__DNS__ {
        force_tcp
    }
}
# CoreDNS would pass a query over TCP on over TCP, which not all name servers accept.
. {
    bind {{ join " " .Values.addresses }}
    errors
    prometheus :9253
    health {{ contains ":" $own | ternary (printf "[%s]" $own) $own }}:9254
    cache 30
    forward . __PILLAR__CLUSTER__DNS__
}
{{ end }}
