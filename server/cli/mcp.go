package cli

import (
	"cmp"
	"net"
	"os"
	"os/signal"
	"slices"
	"syscall"

	"github.com/urfave/cli/v2"

	"chaosctl/server"
)

// hooksVariable turns the analysis of stored memories on or off.
const hooksVariable = "AI_MEMORY_AUTONOMOUS_HOOKS"

func mcpCommand() *cli.Command {
	return &cli.Command{
		Name:  "mcp",
		Usage: "serve AI agents with the Model Context Protocol",
		Flags: slices.Concat([]cli.Flag{
			&cli.StringFlag{
				Name: "tier", Value: defaultFeatureTier,
				Usage: "feature `TIER`: keyword, semantic, smart or autonomous; overrides the configuration file",
			},
			&cli.StringFlag{
				Name:  "http",
				Usage: "serve streamable HTTP on `ADDRESS` (host:port) instead of stdin and stdout; other users and addresses other than loopback need an API key",
			},
			&cli.StringFlag{Name: "api-key-file", Usage: "with --http: accept the API keys in `FILE`, one per line"},
			allowOriginFlag(),
			allowHostFlag(),
			loopbackWebhooksFlag(),
		}, modelFlags()),
		Action: serveMCP,
	}
}

func serveMCP(c *cli.Context) error {
	file := loadConfig(c.App.ErrWriter)
	tierName := c.String("tier")
	if !c.IsSet("tier") {
		tierName = cmp.Or(file.Tier, tierName)
	}
	tier := featureTier(c, tierName)
	config := databaseConfig(c, file)
	config.WebhookAllowLoopback = c.Bool("webhook-allow-loopback")
	config.AllowedOrigins, config.AllowedHosts = splitList(c.String("allow-origin")), splitList(c.String("allow-host"))
	config.Logger = newLogger(c.App.ErrWriter)
	mcp := server.MCPConfig{
		Tier: tier, AgentID: globalContext(c).String("agent-id"), Anonymous: anonymize(file),
		Model: modelConfig(c, file, tier), AnalyzeStored: file.Hooks,
		Ready: func(addr net.Addr, activeTier string) {
			transport := "stdio"
			if addr != nil {
				transport = "http://" + addr.String() + "/mcp"
			}
			note(c, "ai-memory MCP server started (%s, tier=%s)", transport, activeTier)
		},
	}
	if text, ok := os.LookupEnv(hooksVariable); ok {
		mcp.AnalyzeStored = isTrue(text)
	}
	address := c.String("http")
	if err := setServerAPIKeys(c, file, &config.Access); address != "" && err != nil {
		return err
	}
	signal.Ignore(syscall.SIGPIPE) // a client that disconnects must not kill the process before the database is closed
	note(c, "ai-memory: requested tier = %s", tier)
	defer note(c, "ai-memory MCP server stopped")
	if address != "" {
		return ignoreStop(c.Context, server.ListenMCP(c.Context, config, mcp, address))
	}
	return ignoreStop(c.Context, server.ServeMCP(c.Context, config, mcp, c.App.Reader, c.App.Writer))
}
