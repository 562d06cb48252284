services:
  notes:
    image: ${PYTHON_IMAGE:-python:3-slim}
    command: python3 /app/notes.py 8080 /data
    ports: ["127.0.0.1::8080"]
    volumes: [./notes.py:/app/notes.py:ro, data:/data]
volumes:
  data:
