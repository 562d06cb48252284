package phases

import (
	"bufio"
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"strings"
)

// mcpRequests are a handshake and a request for the list of tools.
const mcpRequests = `{"jsonrpc":"2.0","id":1,"method":"initialize","params":{"protocolVersion":"2024-11-05","capabilities":{},"clientInfo":{"name":"chaosctl","version":"1"}}}
{"jsonrpc":"2.0","method":"notifications/initialized"}
{"jsonrpc":"2.0","id":2,"method":"tools/list"}
`

// countTools starts an MCP server and returns how many tools it offers.
func countTools(ctx context.Context, ai program) (int, error) {
	output, err := ai.run(ctx, strings.NewReader(mcpRequests), "mcp")
	if err != nil {
		return 0, err
	}
	return parseTools(output)
}

// parseTools counts the tools in the answers to mcpRequests.
func parseTools(output []byte) (int, error) {
	names := map[string]bool{}
	initialized := false
	for lines := bufio.NewReader(bytes.NewReader(output)); ; {
		line, readErr := lines.ReadBytes('\n')
		if len(bytes.TrimSpace(line)) > 0 {
			var answer struct {
				ID     int `json:"id"`
				Result struct {
					ProtocolVersion string `json:"protocolVersion"`
					Tools           []struct {
						Name string `json:"name"`
					} `json:"tools"`
				} `json:"result"`
			}
			if err := json.Unmarshal(line, &answer); err != nil {
				return 0, fmt.Errorf("read a response of the MCP server: %w", err)
			}
			initialized = initialized || answer.ID == 1 && answer.Result.ProtocolVersion != ""
			for _, tool := range answer.Result.Tools {
				names[tool.Name] = true
			}
		}
		if readErr != nil {
			break
		}
	}
	if !initialized {
		return 0, errors.New("the MCP server did not answer the handshake")
	}
	return len(names), nil
}
