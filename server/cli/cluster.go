package cli

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"strings"
	"text/tabwriter"
	"time"

	"github.com/urfave/cli/v2"

	"chaosctl/internal/cli/termtext"
	"chaosctl/server/internal/access"
	"chaosctl/server/internal/replication/transport"
)

const clusterTimeout = 10 * time.Second

func clusterCommand() *cli.Command {
	return &cli.Command{
		Name:  "cluster",
		Usage: "inspect a cluster",
		Subcommands: []*cli.Command{{
			Name:  "status",
			Usage: "show how far the peers of a running server are behind",
			Flags: []cli.Flag{
				&cli.StringFlag{Name: "url", Usage: "ask the server at `URL`", Value: "http://127.0.0.1:9077"},
				&cli.StringFlag{Name: "api-key-file", Usage: "send the API key in the first line of `FILE`"},
				&cli.StringFlag{
					Name:  "api-key",
					Usage: "send the API key `KEY`. Other users of this machine can see it in the process list: prefer --api-key-file or the variable " + apiKeyVariable,
				},
				&cli.StringFlag{Name: "client-cert", Usage: "present the PEM certificate in `FILE`"},
				&cli.StringFlag{Name: "client-key", Usage: "PEM `FILE` with the key of --client-cert"},
				&cli.StringFlag{Name: "ca", Usage: "verify the server with the PEM certificate authorities in `FILE` instead of the system's"},
			},
			Action: clusterStatus,
		}},
	}
}

// clusterState is the response of GET /api/v1/cluster.
type clusterState struct {
	Self struct {
		ID     string `json:"agent_id"`
		Status string
	}
	Peers []struct {
		Endpoint, Status, Problem string

		LagRows    int64   `json:"lag_rows"`
		Lag        float64 `json:"lag_seconds"`
		RoundTrip  float64 `json:"round_trip_seconds"`
		ClockAhead float64 `json:"clock_ahead_seconds"`
		ComparedAt string  `json:"last_compared_at"`
	}
	Replication *struct {
		Writes          int     `json:"quorum_writes"`
		ClockOffset     float64 `json:"clock_offset_seconds"`
		IsClockReliable bool    `json:"clock_is_reliable"`
		IsJoining       bool    `json:"is_joining"`
		Rejected        int64   `json:"rejected_connections"`
		QuarantinedRows int     `json:"quarantined_rows"`
		Quarantined     []struct{ Kind, Namespace, Name, Reason string }
	}
}

func clusterStatus(c *cli.Context) error {
	config := access.Config{ClientCert: c.String("client-cert"), ClientKey: c.String("client-key"), PeerCA: c.String("ca")}
	if err := setAPIKeys(c, loadConfig(c.App.ErrWriter), &config); err != nil {
		return err
	}
	if err := config.Validate(); err != nil {
		return &usageError{err}
	}
	text, err := fetchCluster(c.Context, c.String("url"), config)
	if err != nil {
		return err
	}
	if wantsJSON(c) {
		return printf(c, "%s", text)
	}
	var state clusterState
	if err := json.Unmarshal(text, &state); err != nil {
		return fmt.Errorf("the server sent an invalid response: %w", err)
	}
	return state.print(termtext.NewWriter(c.App.Writer), time.Now())
}

const maxClusterBytes = 4 << 20

func fetchCluster(ctx context.Context, server string, config access.Config) ([]byte, error) {
	credentials, err := access.Load(config, newLogger(io.Discard))
	if err != nil {
		return nil, err
	}
	u, err := url.Parse(server)
	if err != nil || u.Host == "" {
		return nil, usagef("--url must be the base URL of a server, such as http://127.0.0.1:9077")
	}
	ctx, cancel := context.WithTimeout(ctx, clusterTimeout)
	defer cancel()
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, u.JoinPath("/api/v1/cluster").String(), nil)
	if err != nil {
		return nil, err
	}
	if key := credentials.Keys.PeerKey(); key != "" {
		request.Header.Set("X-API-Key", key)
	}
	client := transport.NewClient(credentials.PeerTLS())
	defer client.CloseIdleConnections()
	response, err := client.Do(request)
	if err != nil {
		return nil, fmt.Errorf("no running server at %s: start it with ai-memory serve, or use --url: %w", u.Redacted(), err)
	}
	defer response.Body.Close() //nolint:errcheck // the body was read
	text, err := io.ReadAll(io.LimitReader(response.Body, maxClusterBytes+1))
	switch {
	case err != nil:
		return nil, err
	case len(text) > maxClusterBytes:
		return nil, fmt.Errorf("the response of %s has more than %d bytes", u.Redacted(), maxClusterBytes)
	case response.StatusCode == http.StatusUnauthorized:
		return nil, errors.New("the server needs an API key: use --api-key-file")
	case response.StatusCode != http.StatusOK:
		return nil, fmt.Errorf("the server answered with status %d: %s", response.StatusCode, strings.TrimSpace(string(text)))
	}
	return text, nil
}

func (s clusterState) print(out io.Writer, now time.Time) error {
	if s.Replication == nil {
		_, err := fmt.Fprintf(out, "node %s: %s, without peers\n", s.Self.ID, s.Self.Status)
		return err
	}
	var text strings.Builder
	fmt.Fprintf(&text, "node %s: %s, a write needs %d of %d nodes\n\n", s.Self.ID, s.Self.Status, s.Replication.Writes, len(s.Peers)+1)
	table := tabwriter.NewWriter(&text, 0, 0, 2, ' ', 0)
	fmt.Fprintln(table, "PEER\tSTATUS\tLAG\tROUND TRIP\tCLOCK\tCOMPARED")
	for _, p := range s.Peers {
		lag, compared := "none", "not yet"
		if p.LagRows > 0 {
			lag = fmt.Sprintf("%s for %d rows", seconds(p.Lag), p.LagRows)
		}
		if p.ComparedAt != "" {
			compared = age(p.ComparedAt, now)
		}
		fmt.Fprintf(table, "%s\t%s\t%s\t%s\t%+.3f s\t%s\n", p.Endpoint, p.Status, lag, seconds(p.RoundTrip), p.ClockAhead, compared)
	}
	if err := table.Flush(); err != nil {
		return err
	}
	for _, p := range s.Peers {
		if p.Problem != "" {
			fmt.Fprintf(&text, "\n%s: %s\n", p.Endpoint, p.Problem)
		}
	}
	r := s.Replication
	if !r.IsClockReliable {
		text.WriteString("\nThe clocks of most nodes differ or are not known: expired memories are not removed.\n")
	}
	if r.IsJoining {
		text.WriteString("\nThis node has a new database and has not caught up with all peers: its copies may not count for updates.\n")
	}
	if r.Rejected > 0 {
		fmt.Fprintf(&text, "\n%d connections of nodes that are no peers were rejected: see the log.\n", r.Rejected)
	}
	if r.QuarantinedRows > 0 {
		fmt.Fprintf(&text, "\n%d changes of other nodes cannot be stored here:\n", r.QuarantinedRows)
		for _, q := range r.Quarantined {
			fmt.Fprintf(&text, "  %s %s: %s\n", q.Kind, strings.TrimPrefix(q.Namespace+"/"+q.Name, "/"), q.Reason)
		}
	}
	_, err := io.WriteString(out, text.String())
	return err
}

func seconds(s float64) string {
	d := time.Duration(s * float64(time.Second))
	switch {
	case d >= time.Minute:
		return d.Round(time.Second).String()
	case d >= time.Second:
		return d.Round(100 * time.Millisecond).String()
	}
	return d.Round(10 * time.Microsecond).String()
}
