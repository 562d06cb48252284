# Each operation begins with the same step, so two of them can meet on one issue.
operations:
  close:
    - &issue {request: POST /api/v1/repos/chaos/demo/issues, body: '{"title": "{{.Key}}"}', save: {number: .number}, timeout: 5s}
    - {request: "PATCH /api/v1/repos/chaos/demo/issues/{{.Values.number}}", body: '{"state": "closed"}', timeout: 5s}
  comment:
    - *issue
    - {request: "POST /api/v1/repos/chaos/demo/issues/{{.Values.number}}/comments", body: '{"body": "{{.Key}}"}', timeout: 5s}
  delete:
    - *issue
    - {request: "DELETE /api/v1/repos/chaos/demo/issues/{{.Values.number}}", timeout: 5s}
