# The same service through a persistent client, as one with a protocol of its own would need.
name: coordinator
node:
  command: python3 service.py {{.Host}} {{.Port}}
client:
  command: python3 client.py
watch:
  position: {method: position}
lock:
  ttl: 1s
