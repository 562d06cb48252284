package protocol_test

import (
	"encoding/binary"
	"fmt"
	"slices"
	"strings"

	"golang.org/x/net/http2/hpack"
)

const httpOK = "HTTP/1.1 200 OK\r\ncontent-length: 2\r\n\r\nok"

func httpScripts() scripts {
	const chunks = "Transfer-Encoding: gzip, Chunked\r\n\r\n12;x=y\r\nGET / HTTP/1.1\r\n\r\n\r\n0\r\nSum: 1\r\n\r\n"
	get := request("GET /", "GET / HTTP/1.1\r\n\r\n")
	return scripts{
		"pipeline": {
			request("POST /charges", "POST /charges HTTP/1.1\r\n"+chunks), sent("\r\n"), request("HEAD /", "HEAD / HTTP/1.1\r\n\r\n"), get, get,
			reply(1, "HTTP/1.1 200 OK\r\n"+chunks), reply(2, strings.TrimSuffix(httpOK, "ok")), reply(3, "HTTP/1.1 204\r\n\r\n"), reply(4, httpOK),
			pushed("HTTP/1.1 408 Timeout\r\n\r\n"),
		},
		"continue": {
			request("PUT /files/*", "PUT /files/1 HTTP/1.1\r\nContent-Length: 4\r\n\r\n"),
			pushed("HTTP/1.1 100 Continue\r\n\r\n"), sent("GET "), reply(1, httpOK), get,
		},
		"AWS": {
			request("POST / PutItem", "POST / HTTP/1.1\r\nX-Amz-Target: DynamoDB_20120810.PutItem\r\nContent-Length: 2\r\n\r\n{}"),
			request("POST / Publish", form("X-Amz-Date: 1", "Message=Action=Other&Action=Publish")),
			request("POST / SendEmail", form("Authorization: AWS4-HMAC-SHA256 a", "Action=SendEmail&Version=1")),
			request("POST /", form("X-Amz-Date: 1", "Action=a+secret")), request("POST /", form("Accept: */*", "Action=Secret")),
		},
		"calls": {
			request("POST /graphql Pay", jsonPost("/graphql", "", `{"query": "mutation Pay { pay }"}`)),
			request("POST / pay", jsonPost("/", "", `{"jsonrpc": "2.0", "method": "pay"}`)), get,
		},
		"upgrade to HTTP/2": {
			request("GET /plans", "GET /plans HTTP/1.1\r\nUpgrade: h2c\r\n\r\n"),
			pushed("HTTP/1.1 101 Switching\r\n\r\n" + frame(4, 0, 0, "")), reply(1, frame(1, 5, 1, "\x88")), sent(preface + frame(4, 0, 0, "")),
			request("POST / PutRecord", frame(1, 5, 3, newEncoder()(":method", "POST", ":path", "/", "x-amz-target", "Kinesis.PutRecord"))),
			reply(2, frame(1, 5, 3, "\x88")),
		},
		"ignored upgrade":  {request("GET /", "GET / HTTP/1.1\r\nUpgrade: h2c\r\n\r\n"), reply(1, httpOK), get},
		"early response":   {get, reply(1, httpOK), sent("POST / HTTP/1.1\r\n"), pushed(httpOK), request("later exchange", "\r\n")},
		"body until close": {get, part(1, "HTTP/1.0 200 OK\r\n\r\n"+httpOK)},
		"upgrade":          {get, reply(1, "HTTP/1.1 101 Switching\r\n\r\n"), pushed("hi"), request("exchange 1", "\x81a"), reply(2, "b")},
		"tunnel": {
			request("CONNECT", "CONNECT db:443 HTTP/1.1\r\n\r\n"), reply(1, "HTTP/1.1 200 OK\r\n\r\n"), request("exchange 1", record(22)),
		},
		"long line":        {request("GET /find", "GET /find?"+strings.Repeat("q", 2100)+" HTTP/1.1\r\n\r\n"), get},
		"invalid request":  {get, reply(1, httpOK), request("later exchange", "\x01\x02"), reply(2, httpOK)},
		"invalid response": {get, reply(1, "what\n"), request("later exchange", get.data)},
		"HTTP/2": {
			sent(preface + frame(4, 0, 0, "")), request("PUT /files/*", frame(1, 4, 1, newEncoder()(":method", "PUT", ":path", "/files/1?a"))),
			pushed(frame(4, 0, 0, "") + frame(1, 4, 1, newEncoder()(":status", "100"))), reply(1, frame(1, 5, 1, "\x88")),
		},
	}
}

func form(header, body string) string {
	return fmt.Sprintf("POST / HTTP/1.1\r\n%s\r\nContent-Type: application/x-www-form-urlencoded\r\nContent-Length: %d\r\n\r\n%s",
		header, len(body), body)
}

const preface = "PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n"

func bigEndian(n int) string { return string(binary.BigEndian.AppendUint32(nil, uint32(n))) }

func frame(kind, flags byte, stream int, body string) string {
	return bigEndian(len(body))[1:] + string([]byte{kind, flags}) + bigEndian(stream) + body
}

func newEncoder() func(namesAndValues ...string) string {
	var block strings.Builder
	encoder := hpack.NewEncoder(&block)
	return func(namesAndValues ...string) string {
		block.Reset()
		for pair := range slices.Chunk(namesAndValues, 2) {
			encoder.WriteField(hpack.HeaderField{Name: pair[0], Value: pair[1]})
		}
		return block.String()
	}
}

func grpcScripts() scripts {
	const name = "/shop.v1.Cart/Add"
	encode := newEncoder()
	fields := []string{":method", "POST", ":path", name, "content-type", "application/grpc+proto"}
	first, indexed := encode(fields...), encode(fields...)
	settings := frame(4, 0, 0, "")
	call := request(name, frame(1, 4, 1, first))
	return scripts{
		"streams": {
			sent(preface + settings), request(name, frame(1, 0, 1, first[:5])+frame(9, 4, 1, first[5:])), sent(frame(0, 1, 1, "a")),
			request(name, frame(1, 0x2c, 3, "\x02prior"+indexed+"\x00\x00")), sent(frame(1, 5, 3, "")), request(name, frame(1, 4, 5, indexed)),
			pushed(settings), part(1, frame(1, 4, 1, "\x88")), reply(2, frame(1, 1, 3, "")+frame(9, 4, 3, "\x88")),
			pushed(frame(8, 0, 1, "more")), reply(1, frame(0, 0, 1, "b")+frame(1, 5, 1, "")), reply(3, frame(3, 0, 5, "code")),
		},
		"server first":          {pushed(settings), sent(preface + settings), call},
		"server during preface": {sent(preface[:5]), pushed(settings), sent(preface[5:] + settings), call},
		"canceled":              {sent(preface + settings), call, sent(frame(3, 0, 1, "code")), pushed(settings + frame(0, 1, 1, ""))},
		"invalid fields":        {sent(preface + settings), call, request("later exchange", frame(1, 4, 3, "\xfe"))},
	}
}
