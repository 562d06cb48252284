# Each operation creates an object whose name must be unique.
operations:
  tag: {request: "POST /?rest_route=/wp/v2/tags", body: '{"name": "{{.Key}}"}'}
  user: {request: "POST /?rest_route=/wp/v2/users", body: '{"username": "{{.Key}}", "email": "{{.Key}}@example.com", "password": "test-password"}'}
