package cli

import (
	"context"
	"fmt"
	"os"
	"regexp"
	"strings"

	"github.com/urfave/cli/v2"

	"chaosctl/internal/input/textfile"
	"chaosctl/reports/live"
)

const (
	flagListen    = "listen"
	flagTokenFile = "token-file"
)

const serveHelp = `Usage: chaosctl serve [FLAGS] DIR

DIR is an output folder, such as runs. The first page follows the newest campaign while another process runs it. The others
are those of chaosctl report. /metrics has the metrics of the last finished campaign, and /healthz is for health checks.

On loopback, only your user and root get in. At an address that other hosts can reach, everybody needs the token in the
printed address. With --token-file, everybody needs the token in that file, at any address.

EXAMPLES
   chaosctl serve runs
   chaosctl serve --listen 127.0.0.1:8080 /var/lib/chaosctl

EXIT STATUS
   2 usage error or no such folder   4 cannot listen on the address   130, 143 ended by a signal`

func serveCommand(env Env) *cli.Command {
	return &cli.Command{
		Name:        "serve",
		Usage:       "show running and past campaigns in a browser",
		ArgsUsage:   "DIR",
		Description: serveHelp,
		Before:      argumentCount(1, 1, "one folder"),
		Flags: []cli.Flag{
			&cli.StringFlag{Name: flagListen, Value: anyLocalPort, Usage: "listen on `ADDRESS`; port 0 means any free port"},
			&cli.StringFlag{Name: flagTokenFile, TakesFile: true, Usage: "admit everybody who has the token in `FILE`, such as Prometheus"},
		},
		Action: env.serve,
	}
}

func (env Env) serve(c *cli.Context) error {
	dir := c.Args().First()
	if info, err := os.Stat(dir); err != nil || !info.IsDir() {
		return usageError("%s is not a folder", dir)
	}
	if err := checkAddress(flagListen, c.String(flagListen)); err != nil {
		return err
	}
	token, err := readToken(c.String(flagTokenFile))
	if err != nil {
		return err
	}
	server, err := env.listen(c.Context, flagListen, c.String(flagListen), live.Options{Runs: dir, Token: token})
	if err != nil {
		return err
	}
	address := server.URL()
	if token != "" { // it lasts, so it must stay out of logs
		address, _, _ = strings.Cut(address, "?")
	}
	fmt.Fprintln(env.Stdout, address)
	signal, _ := env.withSignals(c.Context, func(ctx context.Context) error {
		<-ctx.Done()
		return nil
	})
	if err := server.Close(); err != nil {
		return outputError(err)
	}
	if signal == nil {
		return nil
	}
	return interrupted(signal)
}

// readToken returns "" without a path. The token must fit into a URL, a header and a cookie.
func readToken(path string) (string, error) {
	const maxBytes = 1024
	if path == "" {
		return "", nil
	}
	text, err := textfile.Read(path, maxBytes)
	if err != nil {
		return "", usageError("--%s: %v", flagTokenFile, err)
	}
	token := strings.TrimSpace(text)
	if !regexp.MustCompile(`^[\w.~-]{16,}$`).MatchString(token) {
		return "", usageError("--%s: %s must hold at least 16 letters, digits or hyphens: fill it with openssl rand -hex 16", flagTokenFile, path)
	}
	return token, nil
}
