# django-allauth on PostgreSQL. Each operation signs up a user. It has no invariant.
name: allauth
vars:
  atomic: {default: "false", values: ["false", "true"]} # Django's ATOMIC_REQUESTS
roles:
  web:
    command: >-
      {{.Folder}}/../../../bin/tools/allauth/bin/gunicorn --threads 4 --bind {{.Address}}
      'django.core.wsgi:get_wsgi_application()'
    env:
      DJANGO_SETTINGS_MODULE: accounts
      PYTHONPATH: "{{.Folder}}/../../../bin/tools/allauth-site"
      DB: "{{.Roles.db.Host}}"
      ATOMIC: "{{.Vars.atomic}}"
    init: "{{.Folder}}/../../../bin/tools/allauth/bin/django-admin migrate"
    ready: GET /accounts/signup/
    holds_data: false
    depends_on: [db]
  db: {system: postgres}
cookies: false
headers: {Content-Type: application/x-www-form-urlencoded}
operations:
  signup: {request: POST /accounts/signup/, body: "username={{.Key}}&email={{.Key}}@example.com&password1=test-password", ok: [302]}
