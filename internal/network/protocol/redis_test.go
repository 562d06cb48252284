package protocol_test

import (
	"fmt"
	"strings"
)

func array(elements ...string) string {
	text := fmt.Sprintf("*%d\r\n", len(elements))
	for _, element := range elements {
		text += fmt.Sprintf("$%d\r\n%s\r\n", len(element), element)
	}
	return text
}

func command(words string) string { return array(strings.Fields(words)...) }

func redisScripts() scripts {
	push := func(words string) string { return ">" + command(words)[1:] }
	plain := func(words string) step { return request(words, command(words)) }
	get := plain("GET jobs")
	return scripts{
		"pipeline": {
			get, get, get, get, get, reply(1, "$-1\r\n"), reply(2, "*3\r\n*0\r\n*1\r\n$4\r\n\r\n\r\n\r\n$0\r\n\r\n"), reply(3, "-ERR\r\n"),
			reply(4, command("message a b")), reply(5, "*-1\r\n"),
		},
		"transaction": {
			plain("MULTI"), sent(command("LPUSH rq:queue:default 1") + command("EXPIRE other 1")),
			request("EXEC after LPUSH rq:queue:default", command("exec")),
			reply(1, "+OK\r\n"), pushed("+QUEUED\r\n+QUEUED\r\n"), reply(2, "*2\r\n:1\r\n:1\r\n"),
			plain("MULTI"), sent(command("DEL jobs")), plain("DISCARD"), plain("MULTI"), sent(get.data), plain("EXEC"),
		},
		"subscriptions": {
			request("SUBSCRIBE plans", command("SUBSCRIBE plans news")), reply(1, command("subscribe plans 1")+command("subscribe news 2")),
			plain("PING"), pushed(command("message plans x")), reply(2, array("pong", "")),
			plain("UNSUBSCRIBE"), get, reply(3, command("unsubscribe plans 1")), pushed(command("unsubscribe news 0")),
			reply(4, command("message a b")),
		},
		"RESP3": {
			plain("HELLO"), reply(1, "%2\r\n+a\r\n~2\r\n#t\r\n_\r\n,1.5\r\n=5\r\ntxt:a\r\n"),
			plain("SUBSCRIBE plans"), get, get, reply(2, push("subscribe plans 1")), pushed(push("invalidate jobs")),
			reply(3, command("message a b")), reply(4, "|1\r\n+ttl\r\n:1\r\n(1\r\n"),
		},
		"script": {
			request("EVALSHA e0e1f9fa", array("EVAL", "return 1", "0")), request("SCRIPT LOAD e0e1f9fa", array("script", "load", "return 1")),
			request("EVALSHA e0e1f9fa", command("EVALSHA e0e1f9fabfc9d4800c877a703b823ac0578ff8db 0")),
		},
		"monitor": {plain("MONITOR"), reply(1, "+OK\r\n"), request("later exchange", get.data)},
	}
}
