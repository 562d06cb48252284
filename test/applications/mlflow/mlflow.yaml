# MLflow's tracking server on PostgreSQL. Clients log runs and metrics, and register models and their versions.
name: mlflow
roles:
  web:
    holds_data: false
    depends_on: [db]
    env:
      MLFLOW_DISABLE_TELEMETRY: "true"
      DO_NOT_TRACK: "true"
      MLFLOW_SERVER_ENABLE_JOB_EXECUTION: "false" # only for GenAI features; saves several processes
    command: >-
      {{.Folder}}/../../../bin/tools/mlflow/bin/mlflow server --host {{.Host}} --port {{.Port}} --workers 1 --allowed-hosts {{.Address}}
      --backend-store-uri postgresql+psycopg2://postgres@{{.Roles.db.Address}}/postgres --artifacts-destination {{.Dir}}/artifacts
    ready: {request: "GET /api/2.0/mlflow/experiments/get?experiment_id=0", timeout: 10s}
    ready_timeout: 2m
  db: {system: postgres}

headers: {Content-Type: application/json}

# MLflow's own client repeats a request after a 5xx or a broken connection.
operations:
  run:
    retries: 3
    steps:
      - {request: POST /api/2.0/mlflow/runs/create, body: '{"experiment_id": "0", "run_name": "{{.Key}}", "start_time": 1000}', save: {run: .run.info.run_id}, timeout: 5s}
      - request: POST /api/2.0/mlflow/runs/log-batch
        body: >-
          {"run_id": "{{.Values.run}}", "params": [{"key": "rate", "value": "{{.Key}}"}], "tags": [{"key": "team", "value": "a"}],
          "metrics": [{"key": "loss", "value": 2, "timestamp": 1001, "step": 1}, {"key": "loss", "value": 1, "timestamp": 1002, "step": 2}]}
        timeout: 5s
      - {request: POST /api/2.0/mlflow/runs/update, body: '{"run_id": "{{.Values.run}}", "status": "FINISHED", "end_time": 2000}', timeout: 5s}
  model:
    retries: 3
    steps:
      - {request: POST /api/2.0/mlflow/registered-models/create, body: '{"name": "{{.Key}}", "tags": [{"key": "team", "value": "a"}]}', timeout: 5s}
      - request: POST /api/2.0/mlflow/model-versions/create
        body: '{"name": "{{.Key}}", "source": "s3://models/{{.Key}}", "tags": [{"key": "team", "value": "a"}]}'
        save: {version: .model_version.version}
        timeout: 5s
      - {request: POST /api/2.0/mlflow/registered-models/alias, body: '{"name": "{{.Key}}", "alias": "champion", "version": "{{.Values.version}}"}', timeout: 5s}

invariants:
  runs_are_kept:
    each: run
    request: GET /api/2.0/mlflow/runs/get?run_id={{.Values.run}}
    result: .run | .info.status == "FINISHED" and .data.params[0].value == $operation.key and .data.metrics[0].step == 2
  metrics_are_kept_once:
    each: run
    request: GET /api/2.0/mlflow/metrics/get-history?run_id={{.Values.run}}&metric_key=loss&max_results=10
    result: '[.metrics[]?.step] | sort == [1, 2]'
  models_are_kept:
    each: model
    request: GET /api/2.0/mlflow/registered-models/alias?name={{.Key}}&alias=champion
    result: .model_version | .version == $operation.values.version and .source == "s3://models/" + $operation.key and (.tags | length) == 1

defaults: {max_recovery: 45s}
