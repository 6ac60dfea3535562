groups:
  - name: skerry
    rules:
      # A gateway that is cut off says "down" while the others go on, so all have to say it.
      - alert: SkerrySiteDown
        expr: min by (site) (skerry_site_level{level="down"}) == 1
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.site }} takes no readings. skerry status says what to do."

      # The reasons of a gateway that is cut off are left out: it takes all the others for lost.
      - alert: SkerrySiteHarmed
        expr: |
          max by (site, code, node) (
            skerry_site_reason unless on (site, instance)
            (skerry_site_level{level="down"} == 1 and on (site) skerry_site_level{level="down"} == 0)
          )
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.site }}: {{ $labels.code }}{{ with $labels.node }} at {{ . }}{{ end }}. skerry status says what to do."

      # What follows no gateway can say.
      - alert: SkerrySiteUnseen
        expr: max by (site) (up{job=~"skerry.*"}) == 0
        for: 2m
        labels: {severity: critical}
        annotations:
          summary: "No gateway of {{ $labels.site }} answers Prometheus. Look at the power, the network and the token."

      - alert: SkerryGatewayUnseen
        expr: up{job=~"skerry.*"} == 0 and on (site) up{job=~"skerry.*"} == 1
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} does not answer Prometheus. If it has left the site, take it out of the targets."

      - alert: SkerryNotScraped
        expr: absent(up{job=~"skerry.*"})
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: Prometheus knows of no gateway. Give it a job whose name begins with skerry.
