package describe_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"chaosctl/cluster"
	"chaosctl/describe"
)

func TestFunctionsAreBounded(t *testing.T) {
	t.Parallel()
	const large = `(printf "%999999d" 1)`
	for call, limit := range map[string]string{
		`join $v $.Nodes`:         "4 MiB",
		`base64 $v`:               "4 MiB",
		`html $v $v $v $v $v`:     "4 MiB",
		`js $v $v $v $v $v`:       "4 MiB",
		`urlquery $v $v $v $v $v`: "4 MiB",
		`withPort $v $.Hosts`:     "4 MiB",
		`printf "` + strings.Repeat("%[1]s", 100) + `" ` + large:   "4 MiB",
		`printf "` + strings.Repeat("%[1]*[1]d", 100) + `" 999999`: "4 MiB",
		`print $v`: "128 MiB",
	} {
		_, err := describe.Parse(operations+"node: {command: 'x {{$v := "+large+"}}{{range 200}}{{$v = "+call+"}}{{end}}'}", ".")
		if !strings.Contains(fmt.Sprint(err), "limit of "+limit) {
			t.Errorf("%.40s: error %.300v, want the limit of %s", call, err, limit)
		}
	}
}

func TestFunctionsOfGo(t *testing.T) {
	t.Parallel()
	d, err := describe.Parse(operations+`node: {command: 'echo {{html "<"}} {{js "="}} {{urlquery "a b"}} {{printf "%0*d*%s" 3 7 .Name}}'}`, ".")
	if err != nil {
		t.Fatal(err)
	}
	got := adapterOf(d, 0).Command(cluster.NodeConfig{Addresses: []string{"127.0.0.1"}, Dir: t.TempDir()}).Args[1:]
	if want := []string{"&lt;", `\u003D`, "a+b", "007*node0"}; !slices.Equal(got, want) {
		t.Errorf("arguments %q, want %q", got, want)
	}
}
