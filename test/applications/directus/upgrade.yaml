# A database of Directus that lacks the two newest migrations, for chaosctl crash-points.
roles:
  db:
    system: postgres
    setup:
      - {command: "{{.Folder}}/cli bootstrap", timeout: 2m}
      - {command: "{{.Folder}}/cli database migrate:down", timeout: 1m}
      - {command: "{{.Folder}}/cli database migrate:down", timeout: 1m}
