{{/*
The console and the registry are clients of the brokers, and serve HTTP. Their secrets are a map
from a volume, which is mounted under /mnt, to the name of a Secret or to nothing.
*/}}

{{/* Takes the context and "console" or "registry". */}}
{{- define "odradek.checkClientSecrets" -}}
{{- $tls := (first .).Values.tls -}}
{{- $part := last . -}}
{{- $values := get (first .).Values $part -}}
{{- if and (eq $tls.clientAuth "required") (not $values.clientSecretName) -}}
  {{- fail (printf "with tls.clientAuth=required, the %s needs a certificate; set %[1]s.clientSecretName" $part) -}}
{{- end -}}
{{- if and $values.clientSecretName (eq $tls.clientAuth "none") -}}
  {{- fail (printf "%s.clientSecretName requires tls.clientAuth" $part) -}}
{{- end -}}
{{- if and $tls.secretName (has $tls.secretName (list $values.clientSecretName $values.httpsSecretName $values.saslSecretName)) -}}
  {{- fail (printf "the %s must not have the nodes' key; give it another Secret than tls.secretName" $part) -}}
{{- end -}}
{{- end }}

{{/* The DNS names of a Service. Takes the context and the Service's name. */}}
{{- define "odradek.serviceHosts" -}}
{{- $qualified := print (last .) "." (first .).Release.Namespace -}}
{{ last . }},{{ $qualified }},{{ $qualified }}.svc,{{ $qualified }}.svc.{{ (first .).Values.clusterDomain }}
{{- end }}

{{/* Takes the values of the console or the registry, and its secrets. */}}
{{- define "odradek.securityFlags" -}}
{{- $values := first . -}}
{{- $secrets := last . -}}
{{- if $values.allowUnauthenticated }}
- --allow-unauthenticated
{{- end }}
{{- if $values.allowPlainHttp }}
- --allow-plain-http
{{- end }}
{{- if $secrets.ca }}
- --tls-ca=/mnt/ca/ca.crt
{{- end }}
{{- if $secrets.client }}
- --tls-cert=/mnt/client/tls.crt
- --tls-key=/mnt/client/tls.key
{{- end }}
{{- if $secrets.https }}
- --https-cert=/mnt/https/tls.crt
- --https-key=/mnt/https/tls.key
{{- end }}
{{- end }}

{{- define "odradek.secretMounts" -}}
volumeMounts:
  {{- range $volume, $secret := . }}{{ if $secret }}
  - {name: {{ $volume }}, mountPath: /mnt/{{ $volume }}, readOnly: true}
  {{- end }}{{ end }}
{{- end }}

{{/* A volume whose name ends in "ca" has only the CA certificate of its Secret. */}}
{{- define "odradek.secretVolumes" -}}
volumes:
  {{- range $volume, $secret := . }}{{ if $secret }}
  - name: {{ $volume }}
    secret:
      secretName: {{ quote $secret }}
      defaultMode: 288 # 0440
      {{- if hasSuffix "ca" $volume }}
      items: [{key: ca.crt, path: ca.crt}]
      {{- end }}
  {{- end }}{{ end }}
{{- end }}
