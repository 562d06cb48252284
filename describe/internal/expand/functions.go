package expand

import (
	"cmp"
	"encoding/base64"
	"errors"
	"fmt"
	"net"
	"strconv"
	"strings"
	"text/template"
)

const functionNames = "add, sub, mul, div, mod, join, withPort, base64, uuid, number, random, and those of Go's templates"

// functions returns the functions of templates. It replaces each of Go's that can return more than it gets.
func (e *expansion) functions(v Variables) template.FuncMap {
	bounded := func(convert func(...any) string) any {
		return func(all ...any) (string, error) {
			return e.build(printedSize(strings.Repeat("%v", len(all)), all), func() string { return convert(all...) })
		}
	}
	return template.FuncMap{
		"add":      arithmetic(func(a, b int) int { return a + b }, false),
		"sub":      arithmetic(func(a, b int) int { return a - b }, false),
		"mul":      arithmetic(func(a, b int) int { return a * b }, false),
		"div":      arithmetic(func(a, b int) int { return a / b }, true),
		"mod":      arithmetic(func(a, b int) int { return a % b }, true),
		"random":   e.draw,
		"print":    bounded(fmt.Sprint),
		"println":  bounded(fmt.Sprintln),
		"html":     bounded(template.HTMLEscaper),
		"js":       bounded(template.JSEscaper),
		"urlquery": bounded(template.URLQueryEscaper),
		"printf": func(format string, all ...any) (string, error) {
			return e.build(printedSize(format, all), func() string { return fmt.Sprintf(format, all...) })
		},
		"join": func(separator string, all List) (string, error) {
			return e.build(len(separator)*(len(all)-1), func() string { return strings.Join(all, separator) })
		},
		"base64": func(texts ...string) (string, error) {
			size := 0
			for _, text := range texts {
				size += len(text)
			}
			return e.build(size, func() string { return v.encodeBase64(texts...) })
		},
		"uuid":   func(text string) (string, error) { return e.hash(v, text, uuidOf) },
		"number": func(text string) (string, error) { return e.hash(v, text, numberOf) },
		"withPort": func(port any, hosts List) (addresses List, err error) {
			_, err = e.build(len(fmt.Sprint(port))*len(hosts), func() string {
				for _, host := range hosts {
					addresses = append(addresses, net.JoinHostPort(HostOf(host), fmt.Sprint(port)))
				}
				return addresses.String()
			})
			return addresses, err
		},
	}
}

// mostChoices tells a choice, as of an account or a seat, from a number that is meant to be unique.
const mostChoices = 1_000_000

// draw returns a whole number between two, or one of them.
func (e *expansion) draw(least, most any) (int64, error) {
	low, lowErr := strconv.ParseInt(fmt.Sprint(least), 10, 53)
	high, highErr := strconv.ParseInt(fmt.Sprint(most), 10, 53)
	switch {
	case e.random == nil:
		return 0, errors.New("it exists only under operations")
	case lowErr != nil || highErr != nil || low > high:
		return 0, errors.New("give the least and the greatest whole number, as in {{random 1 9}}")
	}
	own := low + e.random.Int64N(high-low+1)
	if e.choices == nil {
		return own, nil
	}
	shared := low + e.choices.Int64N(high-low+1) // each draw takes one, as it did in the first operation
	if high-low < mostChoices {
		return shared, nil
	}
	return own, nil
}

// encodeBase64 joins texts and encodes them. It undoes the escaping of variables, which is meant for the result.
func (v Variables) encodeBase64(texts ...string) string {
	var joined []byte
	for _, text := range texts {
		joined = append(joined, cmp.Or(v.unescaped[text], text)...)
	}
	encoded := base64.StdEncoding.EncodeToString(joined)
	if v.escape != nil {
		return v.escape(encoded)
	}
	return encoded
}

// arithmetic returns a function of whole numbers. They may be texts, because vars and parameters are.
func arithmetic(combine func(a, b int) int, divides bool) func(first, second any, more ...any) (int, error) {
	return func(first, second any, more ...any) (result int, err error) {
		for i, operand := range append([]any{first, second}, more...) {
			n, err := strconv.Atoi(fmt.Sprint(operand))
			switch {
			case err != nil:
				return 0, fmt.Errorf("%q is no whole number", fmt.Sprint(operand))
			case i == 0:
				result = n
			case divides && n == 0:
				return 0, errors.New("division by zero")
			default:
				result = combine(result, n)
			}
		}
		return result, nil
	}
}

// HostOf returns an address without its port, if it has one.
func HostOf(address string) string {
	if host, _, err := net.SplitHostPort(address); err == nil {
		return host
	}
	return address
}
