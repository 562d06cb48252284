package cli

import (
	"os"
	"os/signal"
	"strings"
	"syscall"
	"time"

	"github.com/urfave/cli/v2"

	"chaosctl/internal/stdlib/buildinfo"
	"chaosctl/internal/stdlib/gcpace"
	"chaosctl/server"
	"chaosctl/server/internal/access"
)

const apiKeyVariable = "AI_MEMORY_API_KEY"

func serveCommand() *cli.Command {
	return &cli.Command{
		Name:  "serve",
		Usage: "run the HTTP server",
		Flags: []cli.Flag{
			&cli.StringFlag{Name: "host", Usage: "listen on `ADDRESS`; with TLS an IP address", Value: server.DefaultHost},
			&cli.IntFlag{Name: "port", Usage: "listen on `PORT`; 0 takes a free one", Value: server.DefaultPort},
			countFlag("shutdown-grace-secs", "after SIGTERM, let open requests finish for up to `SECONDS`", int64(server.DefaultShutdownGrace.Seconds())),
			loopbackWebhooksFlag(),

			&cli.StringFlag{
				Name: "api-key-file",
				Usage: "accept the API keys in `FILE`, one per line, and send the first to peers with ai-memory 0.6.0. " +
					"The file is reloaded when it changes and at SIGHUP. Without a key or --mtls-allowlist, only your user and root have access",
			},
			&cli.StringFlag{
				Name: "api-key",
				Usage: "accept the API key `KEY`. Other users of this machine can see it in the process list: " +
					"prefer --api-key-file or the variable " + apiKeyVariable,
			},
			&cli.StringFlag{Name: "tls-cert", Usage: "serve HTTPS with the PEM certificate chain in `FILE`"},
			&cli.StringFlag{Name: "tls-key", Usage: "PEM `FILE` with the key of --tls-cert"},
			allowOriginFlag(),
			allowHostFlag(),
			&cli.StringFlag{
				Name: "mtls-allowlist", Usage: "accept only client certificates whose SHA-256 fingerprints are in `FILE`, one per line",
			},

			optionalCountFlag("quorum-writes",
				"acknowledge a write when `W` nodes hold it, this one included; by default a majority, such as 2 of 3; 0 turns replication off"),
			&cli.StringFlag{Name: "quorum-peers", Usage: "base `URLS` of the other nodes, separated by commas"},
			countFlag("quorum-timeout-ms", "wait up to `MILLISECONDS` for other nodes to hold a write", server.DefaultQuorumTimeout.Milliseconds()),
			&cli.StringFlag{Name: "quorum-client-cert", Usage: "present the PEM certificate in `FILE` to peers"},
			&cli.StringFlag{Name: "quorum-client-key", Usage: "PEM `FILE` with the key of --quorum-client-cert"},
			&cli.StringFlag{
				Name: "quorum-ca", Usage: "verify peers with the PEM certificate authorities in `FILE` instead of the system's",
			},
			clusterSecretFlag(),
			clusterIDFlag(),
		},
		Action: serve,
	}
}

const clusterSecretVariable = "AI_MEMORY_CLUSTER_SECRET"

func clusterSecretFlag() cli.Flag {
	return &cli.StringFlag{
		Name: "cluster-secret-file",
		Usage: "accept nodes as peers that know a secret in `FILE`, one per line, and use the first; default: the variable " +
			clusterSecretVariable,
	}
}

func clusterIDFlag() cli.Flag {
	return &cli.StringFlag{Name: "cluster-id", Usage: "reject nodes that were started with another `ID`"}
}

// setClusterSecret fails if a source is given but unusable, because any node at a peer's address could then join.
func setClusterSecret(c *cli.Context, config *access.Config) error {
	if !c.IsSet("cluster-secret-file") {
		config.ClusterSecret = os.Getenv(clusterSecretVariable)
		return nil
	}
	if config.ClusterSecretFile = c.String("cluster-secret-file"); config.ClusterSecretFile == "" {
		return usagef("--cluster-secret-file is empty")
	}
	return nil
}

func allowOriginFlag() cli.Flag {
	return &cli.StringFlag{Name: "allow-origin", Usage: "accept requests from web pages of `ORIGINS`, such as https://app.example, separated by commas"}
}

func allowHostFlag() cli.Flag {
	return &cli.StringFlag{
		Name: "allow-host", Usage: "on a loopback address, also accept requests for the host `NAMES`, separated by commas; for a reverse proxy",
	}
}

func serve(c *cli.Context) error {
	if os.Getenv("GOGC") == "" {
		gcpace.Budget{Bytes: 24 << 20, MaxPercent: 400}.Apply() // most data is in SQLite's cache, outside of the heap
	}
	config, err := serveConfig(c, loadConfig(c.App.ErrWriter))
	if err != nil {
		return err
	}
	if err := config.Validate(); err != nil {
		return &usageError{err}
	}
	config.Logger.Info("build: " + buildinfo.Read().String())
	if config.Access.HasReloadableFiles() {
		hangUp := make(chan os.Signal, 1)
		signal.Notify(hangUp, syscall.SIGHUP)
		defer signal.Stop(hangUp)
		config.ReloadSignals = hangUp
	}
	return ignoreStop(c.Context, server.Serve(c.Context, config, nil))
}

func serveConfig(c *cli.Context, file fileConfig) (server.Config, error) {
	for _, name := range []string{"tls-cert", "tls-key", "mtls-allowlist", "quorum-client-cert", "quorum-client-key", "quorum-ca"} {
		if c.IsSet(name) && c.String(name) == "" {
			return server.Config{}, usagef("--%s is empty", name) // ignoring it would turn a protection off
		}
	}
	config := databaseConfig(c, file)
	config.Host, config.Port = c.String("host"), c.Int("port")
	config.Access = access.Config{
		TLSCert: c.String("tls-cert"), TLSKey: c.String("tls-key"), MTLSAllowlist: c.String("mtls-allowlist"),
		ClientCert: c.String("quorum-client-cert"), ClientKey: c.String("quorum-client-key"), PeerCA: c.String("quorum-ca"),
	}
	if err := setQuorum(c, &config); err != nil {
		return config, err
	}
	config.QuorumTimeout = time.Duration(count(c, "quorum-timeout-ms")) * time.Millisecond
	config.ShutdownGrace = time.Duration(count(c, "shutdown-grace-secs")) * time.Second
	config.WebhookAllowLoopback = c.Bool("webhook-allow-loopback")
	config.AllowedOrigins, config.AllowedHosts = splitList(c.String("allow-origin")), splitList(c.String("allow-host"))
	config.Logger = newLogger(c.App.Writer)
	config.ClusterID = c.String("cluster-id")
	if err := setClusterSecret(c, &config.Access); err != nil {
		return config, err
	}
	return config, setServerAPIKeys(c, file, &config.Access)
}

// setQuorum never lets a write have fewer copies than the flags suggest.
func setQuorum(c *cli.Context, config *server.Config) error {
	config.QuorumWrites, config.QuorumPeers = count(c, "quorum-writes"), optional(c, "quorum-peers")
	nodes := 1
	if config.QuorumPeers != nil {
		nodes += len(strings.Split(*config.QuorumPeers, ","))
	}
	if !c.IsSet("quorum-writes") {
		config.QuorumWrites = nodes/2 + 1
	}
	if config.QuorumWrites > nodes {
		return usagef("--quorum-writes %d exceeds the number of nodes, which is %d: list the other nodes in --quorum-peers", config.QuorumWrites, nodes)
	}
	return nil
}

// setServerAPIKeys is setAPIKeys for commands that listen. It also fails if a key may be lost in the configuration file.
func setServerAPIKeys(c *cli.Context, file fileConfig, config *access.Config) error {
	if err := setAPIKeys(c, file, config); err != nil {
		return err
	}
	return file.checkForServer(config.APIKeyFile != "" || len(config.APIKeys) > 0)
}

// setAPIKeys uses the first source of API keys: --api-key-file, --api-key, the environment, the configuration file.
// It fails if a source is given but unreadable, because the server would then not ask for the key.
func setAPIKeys(c *cli.Context, file fileConfig, config *access.Config) error {
	switch env := os.Getenv(apiKeyVariable); {
	case c.IsSet("api-key-file"):
		if config.APIKeyFile = c.String("api-key-file"); config.APIKeyFile == "" {
			return usagef("--api-key-file is empty")
		}
	case c.IsSet("api-key"):
		config.APIKeys = []string{c.String("api-key")}
	case env != "":
		config.APIKeys = []string{env}
	case file.apiKeyError != nil:
		return file.apiKeyError
	case file.APIKey != "":
		config.APIKeys = []string{file.APIKey}
	}
	return nil
}
