package doctor

import (
	"context"
	"io"
	"net/http"
	"strings"
	"time"

	"chaosctl/internal/stdlib/wait"
)

// grpcPrefix marks a peer that gets calls of gRPC, because no request of HTTP/1 can get a server_error.
const grpcPrefix = "grpc://"

// acceptGRPC lets a server take such calls. It reads each, so that no response precedes the error.
func acceptGRPC(server *http.Server) {
	server.Protocols = new(http.Protocols)
	server.Protocols.SetHTTP1(true)
	server.Protocols.SetUnencryptedHTTP2(true)
	routes := http.NewServeMux()
	routes.HandleFunc("/idle.Node/Call", func(_ http.ResponseWriter, r *http.Request) { _, _ = io.Copy(io.Discard, r.Body) })
	server.Handler = routes
}

func sendCalls(ctx context.Context, address string, step time.Duration) {
	const emptyMessage = "\x00\x00\x00\x00\x00"
	transport := &http.Transport{Protocols: new(http.Protocols)}
	transport.Protocols.SetUnencryptedHTTP2(true)
	defer transport.CloseIdleConnections()
	client := &http.Client{Transport: transport, Timeout: requestSteps * step}
	for wait.Sleep(ctx, step) {
		request, err := http.NewRequestWithContext(ctx, http.MethodPost, "http://"+address+"/idle.Node/Call", strings.NewReader(emptyMessage))
		if err != nil {
			return
		}
		request.Header.Set("Content-Type", "application/grpc")
		response, err := client.Do(request)
		if err == nil {
			_ = response.Body.Close()
		}
	}
}
