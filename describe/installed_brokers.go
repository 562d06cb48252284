package describe

import (
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"chaosctl/cluster/system"
)

// rabbitMQNode is postgresNode for RabbitMQ.
func rabbitMQNode(settings map[string]string) (n Node, missing error) {
	const port = 5672
	const name = "chaosctl@localhost"
	// The script that distributions put into PATH switches to the user and the folders of the host's instance.
	server, isInstalled := findProgram("/usr/lib/rabbitmq/bin/rabbitmq-server", "rabbitmq-server")
	if !isInstalled {
		missing = errors.New("RabbitMQ is not installed: install the package rabbitmq-server, or add the folder of that program to PATH")
	}
	defaults := map[string]string{"loopback_users": "none", "disk_free_limit.absolute": "1MB"}
	const listeners = `{{if .SharesHost}}listeners.tcp = none
listeners.ssl.default = {{.Host}}:{{add .Port 1}}
ssl_options.cacertfile = {{.Dir}}/lab.pem
ssl_options.certfile = {{.Dir}}/lab.pem
ssl_options.keyfile = {{.Dir}}/lab.pem
ssl_options.verify = verify_peer
ssl_options.fail_if_no_peer_cert = true
{{else}}listeners.tcp.default = {{if .IsOnOtherHost}}{{.Host}}:{{end}}{{.Port}}
{{end}}`
	// Erlang's port for tools demands the cookie. On the network of the host, its usual number may belong to another RabbitMQ.
	const distributionOffset = 2
	distributionPort := fmt.Sprintf("{{if .SharesHost}}{{add .Port %d}}{{else}}25672{{end}}", distributionOffset)
	// Erlang would derive its cookie from the time, and not sync it. It cannot open a certificate in /proc.
	const writeSecrets = `od -An -N16 -tx1 /dev/urandom | tr -d " " >.erlang.cookie{{if .SharesHost}}; cat {{.LabCertificate}} >lab.pem{{end}}`
	return Node{
		Port:    port,
		privacy: privacy{tls: system.TLSAtOnce, keyedOffsets: []int{distributionOffset}, conflict: findSetting(settings, "ssl_options")},
		Files:   map[string]string{"rabbitmq.conf": listeners + assignments(overlay(defaults, settings)), "plugins": "[].\n"},
		Env: map[string]string{
			"HOME":                          "{{.Dir}}",
			"ERL_CRASH_DUMP_SECONDS":        "0",
			"RABBITMQ_NODENAME":             name,
			"RABBITMQ_CONFIG_FILE":          "{{.Dir}}/rabbitmq.conf",
			"RABBITMQ_CONFIG_FILES":         "{{.Dir}}/conf.d",
			"RABBITMQ_CONF_ENV_FILE":        "{{.Dir}}/rabbitmq-env.conf",
			"RABBITMQ_ADVANCED_CONFIG_FILE": "{{.Dir}}/advanced.config",
			"RABBITMQ_ENABLED_PLUGINS_FILE": "{{.Dir}}/plugins",
			"RABBITMQ_MNESIA_BASE":          "{{.Dir}}/data",
			"RABBITMQ_LOG_BASE":             "{{.Dir}}/log",
			"RABBITMQ_LOGS":                 "-",
			"RABBITMQ_ALLOW_INPUT":          "true", // the script then replaces itself with the server
			// With a name from its start, the server asks no port mapper. It has one scheduler that does not spin, because all nodes
			// share one host.
			"RABBITMQ_SERVER_ADDITIONAL_ERL_ARGS": "-sname " + name + " -noinput +S 1:1 +sbwt none +sbwtdcpu none +sbwtdio none" +
				" -kernel inet_dist_use_interface {127,0,0,1}",
			"RABBITMQ_DIST_PORT": distributionPort,
			// Erlang's port mapper admits everybody, so all programs are told the port instead.
			"ERL_AFLAGS":            "-start_epmd false -erl_epmd_port " + distributionPort,
			"RABBITMQ_CTL_ERL_ARGS": "-dist_listen false",
		},
		Command: `sh -c 'rm -f .erlang.cookie; (umask 077; ` + writeSecrets + `); exec "$0"' ` + literal(server),
		// RabbitMQ does not sync its list of feature flags, and cannot start if a power cut leaves that empty.
		Setup: []Operation{{Command: `sh -c 'sync "$0"/*feature_flags "$0"' {{.Dir}}/data`}},
	}, missing
}

// natsNode is postgresNode for NATS with JetStream.
func natsNode(settings map[string]string) (n Node, missing error) {
	const port = 4222
	server, isInstalled := findProgram("nats-server")
	if !isInstalled {
		missing = errors.New("NATS is not installed: install the package nats-server, or add the folder of that program to PATH")
	}
	// JetStream syncs every two minutes, unless a setting says otherwise. Servers before 2.10 refuse that setting.
	const chooseConfig = `config=nats.conf; if "$0" -t -c synced.conf >/dev/null 2>&1; then config=synced.conf; fi; exec "$0" -c $config "$@"`
	synced := overlay(map[string]string{"jetstream": "{sync_interval: always}"}, settings)
	const listener = "--addr {{.Host}} {{if .SharesHost}}--port {{add .Port 1}} --tlsverify --tlscacert {{.LabCertificate}} " +
		"--tlscert {{.LabCertificate}} --tlskey {{.LabCertificate}}{{else}}--port {{.Port}}{{end}}"
	return Node{
		Port: port, privacy: privacy{tls: system.TLSAfterNATSInfo, conflict: findSetting(settings, "tls")},
		Files: map[string]string{
			"nats.conf":   assignments(overlay(map[string]string{"jetstream": "true"}, settings)),
			"synced.conf": assignments(synced),
		},
		Command: "sh -c '" + chooseConfig + "' " + literal(server) + " --store_dir {{.Dir}} " + listener,
	}, missing
}

// findSetting returns the first setting with a name or below it, or "".
func findSetting(settings map[string]string, name string) string {
	for _, setting := range slices.Sorted(maps.Keys(settings)) {
		if setting == name || strings.HasPrefix(setting, name+".") {
			return setting
		}
	}
	return ""
}

// assignments returns a configuration file with a line for each setting.
func assignments(settings map[string]string) string {
	var text strings.Builder
	for _, name := range slices.Sorted(maps.Keys(settings)) {
		text.WriteString(name + " = " + settings[name] + "\n")
	}
	return text.String()
}
