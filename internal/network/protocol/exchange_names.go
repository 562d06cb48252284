package protocol

import (
	"math"
	"slices"
	"strconv"
	"strings"
)

const numberedPrefix = "exchange "

// exchangeName counts from 1.
func exchangeName(number int) string {
	if number > numberedExchanges {
		return "later exchange"
	}
	return numberedPrefix + strconv.Itoa(number)
}

// IsNumberedExchange reports whether a name is that of one of the first exchanges, which only a new connection has.
func IsNumberedExchange(name string) bool {
	number, ok := strings.CutPrefix(name, numberedPrefix)
	return ok && len(number) == 1 && isDigit(number[0])
}

// AimsAtExchanges reports whether a pattern names exchanges. A pattern such as * only happens to match them.
func AimsAtExchanges(pattern string) bool {
	if !strings.Contains(pattern, "exch") && !strings.Contains(pattern, "later") {
		return false
	}
	for i := range numberedExchanges + 1 {
		if Matches(pattern, exchangeName(i+1)) {
			return true
		}
	}
	return false
}

// KeepsExchanges reports whether faults can aim at the exchanges of a protocol although it has a decoder. Stored schedules do so.
func KeepsExchanges(protocol string) bool {
	return slices.Contains([]string{AMQP, Kafka, NATS, MongoDB, SMTP}, protocol)
}

// NewExchanges returns a conversation that sees only exchanges. Their IDs are negative, so they differ from those of requests.
func NewExchanges() Conversation {
	return Conversation{cursor: cursor{decoder: &exchangeDecoder{}, lastID: math.MinInt / 2}, opening: opening{isOver: true}}
}
