rule_files: [alerts.yml]
tests:
  - name: an election wakes nobody, and a site that stays down does, whatever another site says
    interval: 1m
    input_series:
      - {series: 'skerry_site_level{site="a",instance="1",level="down"}', values: 0 1 0 1x10}
      - {series: 'skerry_site_reason{site="a",instance="1",code="no-majority"}', values: _ _ _ 1x10}
      - {series: 'skerry_site_level{site="b",instance="1",level="down"}', values: 0x13}
    alert_rule_test:
      - {eval_time: 1m, alertname: SkerrySiteDown}
      - eval_time: 4m
        alertname: SkerrySiteDown
        exp_alerts:
          - exp_labels: {site: a, severity: critical}
            exp_annotations: {summary: a takes no readings. skerry status says what to do.}
      - eval_time: 8m
        alertname: SkerrySiteHarmed
        exp_alerts:
          - exp_labels: {site: a, code: no-majority, severity: warning}
            exp_annotations: {summary: "a: no-majority. skerry status says what to do."}

  - name: a gateway that is cut off makes one warning
    interval: 1m
    input_series:
      - {series: 'skerry_site_level{site="a",instance="1",level="down"}', values: 0x10}
      - {series: 'skerry_site_level{site="a",instance="2",level="down"}', values: 0x10}
      - {series: 'skerry_site_level{site="a",instance="3",level="down"}', values: 1x10}
      - {series: 'skerry_site_reason{site="a",instance="1",code="gateway-down",node="gw-3"}', values: 1x10}
      - {series: 'skerry_site_reason{site="a",instance="2",code="gateway-down",node="gw-3"}', values: 1x10}
      - {series: 'skerry_site_reason{site="a",instance="3",code="no-majority"}', values: 1x10}
    alert_rule_test:
      - {eval_time: 6m, alertname: SkerrySiteDown}
      - {eval_time: 4m, alertname: SkerrySiteHarmed}
      - eval_time: 6m
        alertname: SkerrySiteHarmed
        exp_alerts:
          - exp_labels: {site: a, code: gateway-down, node: gw-3, severity: warning}
            exp_annotations: {summary: "a: gateway-down at gw-3. skerry status says what to do."}

  - name: Prometheus misses one gateway of a site, and all of another
    interval: 1m
    input_series:
      - {series: 'up{job="skerry-a",site="a",instance="1"}', values: 1x20}
      - {series: 'up{job="skerry-a",site="a",instance="2"}', values: 0x20}
      - {series: 'up{job="skerry-b",site="b",instance="3"}', values: 0x20}
    alert_rule_test:
      - {eval_time: 16m, alertname: SkerryNotScraped}
      - eval_time: 16m
        alertname: SkerryGatewayUnseen
        exp_alerts:
          - exp_labels: {job: skerry-a, site: a, instance: "2", severity: warning}
            exp_annotations: {summary: "2 does not answer Prometheus. If it has left the site, take it out of the targets."}
      - eval_time: 3m
        alertname: SkerrySiteUnseen
        exp_alerts:
          - exp_labels: {site: b, severity: critical}
            exp_annotations: {summary: "No gateway of b answers Prometheus. Look at the power, the network and the token."}

  - name: Prometheus has no job for skerry
    interval: 1m
    input_series:
      - {series: 'up{job="other"}', values: 1x10}
    alert_rule_test:
      - eval_time: 6m
        alertname: SkerryNotScraped
        exp_alerts:
          - exp_labels: {severity: critical}
            exp_annotations: {summary: Prometheus knows of no gateway. Give it a job whose name begins with skerry.}
