# One Jupyter Server with its default settings, which include atomic writing. A row is a notebook with one cell.
name: jupyter
node:
  init: mkdir {{.Dir}}/notebooks
  command: >-
    {{.Folder}}/../../../bin/tools/jupyter/bin/jupyter-server --allow-root --ip {{.Host}} --port {{.Port}}
    --ServerApp.root_dir {{.Dir}}/notebooks --IdentityProvider.token test-token
  env: {HOME: "{{.Dir}}"}
  ready: {request: GET /api/status}
headers: {Authorization: token test-token}
write:
  request: PUT /api/contents/{{.Key}}.ipynb
  body: >-
    {"type": "notebook", "content": {"nbformat": 4, "nbformat_minor": 5, "metadata": {},
    "cells": [{"id": "a", "cell_type": "markdown", "metadata": {}, "source": "{{.Value}}"}]}}
read: {request: "GET /api/contents/{{.Key}}.ipynb", result: ".content.cells[0].source"}
defaults: {nodes: 1, max_recovery: 20s}
