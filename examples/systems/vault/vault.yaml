# Three nodes of Vault on its Raft storage. A row is a secret.
name: vault
vars:
  vault: {default: ../../../bin/tools/vault/bin/vault, help: the program}

node:
  port: 8200
  ports: {cluster: 8201}
  needs_peers: true
  files:
    vault.hcl: |
      disable_mlock = true
      api_addr      = "http://{{.Address}}"
      cluster_addr  = "https://{{.Host}}:{{.Ports.cluster}}"
      listener "tcp" {
        address     = "{{.Address}}"
        tls_disable = true
      }
      storage "raft" {
        path                   = "{{.Dir}}"
        node_id                = "{{.Name}}"
        performance_multiplier = 1
        {{if .Node}}retry_join { leader_api_addr = "http://{{index .Nodes 0}}" }{{end}}
      }
  command: "{{.Vars.vault}} server -config vault.hcl"
  setup:
    - request: PUT /v1/sys/init
      body: '{"secret_shares": 1, "secret_threshold": 1}'
      save: {unseal_key: ".keys[0]", token: .root_token}
    - {request: POST /v1/sys/mounts/secret, body: '{"type": "kv"}'}
    # A new node votes only once it has been stable for a while.
    - {request: POST /v1/sys/storage/raft/autopilot/configuration, body: '{"server_stabilization_time": "1s"}'}
    - {request: GET /v1/sys/storage/raft/configuration, expect: "all(.data.config.servers[]; .voter)", timeout: 30s}
  after_start: {request: PUT /v1/sys/unseal, body: '{"key": "{{.Values.unseal_key}}"}'}
  ready: GET /v1/sys/health?standbyok=true
  ready_timeout: 2m

headers: {X-Vault-Token: "{{.Values.token}}"}
write: {request: "PUT /v1/secret/{{.Key}}", body: '{"value": "{{.Value}}"}', not_leader: [307]}
read: {request: "GET /v1/secret/{{.Key}}", result: .data.value}
delete: {request: "DELETE /v1/secret/{{.Key}}", not_leader: [307]}
leader: {request: GET /v1/sys/leader, result: .is_self}
client: {routing: driver} # a standby forwards each request to the leader

guarantees: {failover: true}
defaults: {max_recovery: 30s}
