# To see whether this failure is fixed, run: chaosctl replay FILE
reproducer: 1
title: "The service does not recover: Unreadable Notebook: *.ipynb NotJSONError(\"Notebook does not appear to be JSON: ''\")"
signature: "outage: Unreadable Notebook: *.ipynb NotJSONError(\"Notebook does not appear to be JSON: ''\")"
operation: read
checker: recovery_time
found_in: "campaign jp2, cycle 1"
promised:
  guarantees:
    - synced
  operations:
    - read
  max_recovery: 10s
system:
  name: jupyter
  description:
    path: test/applications/jupyter/jupyter.yaml
    sha256: "680933ff9830ed6fa34c92e8603ee38300a38cb238d082e732c2d0107d058382"
  fingerprint: e8a611429ecc00ff6c0cf3e96db21249475a80b20811e81f10cc1d0935f11030
  service_hash: c864f7b703cd588464a58534ee220539d4e01c4d3d8cca3e3266dcf78ae15d97
  judging_hash: b7b5499c576ae8256d1f0896d96ce92f1df8b347c50985d10993ca8f2b1770a1
settings:
  nodes: 1
  workload: upserts
  writes: 100
  concurrency: 1
  max_recovery: 10s
schedule: "after 2s crash_at(node=0,call=sync,file=\"notebooks/chaos-*-k*.ipynb\",hold=0s,end=power_cut,torn=true) with(load=3s)"
cut_on:
  - drive
cycles: 1
failed: 1
