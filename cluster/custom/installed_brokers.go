package custom

import (
	"errors"
	"maps"
	"slices"
	"strings"
)

// rabbitMQNode is postgresNode for RabbitMQ.
func rabbitMQNode(settings map[string]string) (n Node, missing error) {
	const port = 5672
	// The script that distributions put into PATH switches to the user and the folders of the host's instance.
	server, isInstalled := findProgram("/usr/lib/rabbitmq/bin/rabbitmq-server", "rabbitmq-server")
	if !isInstalled {
		missing = errors.New("RabbitMQ is not installed: install the package rabbitmq-server, or add the folder of that program to PATH")
	}
	defaults := map[string]string{
		"listeners.tcp.default": "{{if .SharesHost}}{{.Host}}:{{end}}{{.Port}}", "loopback_users": "none", "disk_free_limit.absolute": "1MB",
	}
	return Node{
		Port:  port,
		Files: map[string]string{"rabbitmq.conf": assignments(overlay(defaults, settings)), "plugins": "[].\n"},
		Env: map[string]string{
			"HOME":                          "{{.Dir}}",
			"ERL_CRASH_DUMP_SECONDS":        "0",
			"RABBITMQ_NODENAME":             "chaosctl@localhost",
			"RABBITMQ_CONFIG_FILE":          "{{.Dir}}/rabbitmq.conf",
			"RABBITMQ_CONFIG_FILES":         "{{.Dir}}/conf.d",
			"RABBITMQ_CONF_ENV_FILE":        "{{.Dir}}/rabbitmq-env.conf",
			"RABBITMQ_ADVANCED_CONFIG_FILE": "{{.Dir}}/advanced.config",
			"RABBITMQ_ENABLED_PLUGINS_FILE": "{{.Dir}}/plugins",
			"RABBITMQ_MNESIA_BASE":          "{{.Dir}}/data",
			"RABBITMQ_LOG_BASE":             "{{.Dir}}/log",
			"RABBITMQ_LOGS":                 "-",
			"RABBITMQ_ALLOW_INPUT":          "true", // the script then replaces itself with the server
			// One scheduler that does not spin, because all nodes share one host.
			"RABBITMQ_SERVER_ADDITIONAL_ERL_ARGS": "-noinput +S 1:1 +sbwt none +sbwtdcpu none +sbwtdio none" +
				`{{if .SharesHost}} -kernel inet_dist_use_interface {127,0,0,1}{{end}}`,
			// On the network of the host, Erlang's usual ports may belong to another RabbitMQ.
			"ERL_EPMD_ADDRESS":   "127.0.0.1",
			"ERL_EPMD_PORT":      "{{if .SharesHost}}{{add .Port 1}}{{else}}4369{{end}}",
			"RABBITMQ_DIST_PORT": "{{if .SharesHost}}{{add .Port 2}}{{else}}25672{{end}}",
		},
		// Erlang does not sync its cookie. Its port mapper would outlive the server as a daemon, and hide that the node has exited.
		Command: `sh -c 'rm -f .erlang.cookie; setpriv --pdeathsig KILL epmd & exec "$0"' ` + literal(server),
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
	return Node{
		Port: port,
		Files: map[string]string{
			"nats.conf":   assignments(overlay(map[string]string{"jetstream": "true"}, settings)),
			"synced.conf": assignments(synced),
		},
		Command: "sh -c '" + chooseConfig + "' " + literal(server) + " --addr {{.Host}} --port {{.Port}} --store_dir {{.Dir}}",
	}, missing
}

// assignments returns a configuration file with a line for each setting.
func assignments(settings map[string]string) string {
	var text strings.Builder
	for _, name := range slices.Sorted(maps.Keys(settings)) {
		text.WriteString(name + " = " + settings[name] + "\n")
	}
	return text.String()
}
