// Jobapp takes orders and charges them in the background. It has optional planted bugs.
package main

import (
	"flag"
	"fmt"
	"log"
	"net/http"

	"planted/internal/bug"
)

func main() {
	role := flag.String("role", "", "web, store, worker or payments")
	listen := flag.String("listen", "127.0.0.1:8080", "address to listen on")
	dir := flag.String("dir", ".", "data folder")
	storeAddress := flag.String("store", "", "address of the store")
	paymentsAddress := flag.String("payments", "", "address of the payment service")
	planted := flag.String("bug", "none", "planted bug")
	flag.Parse()
	bug.Select(*planted)
	services := backends{store: newClient(*storeAddress), payments: newClient(*paymentsAddress)}
	var err error
	switch *role {
	case "web":
		startWeb(services)
	case "store":
		err = startStore(*dir)
	case "payments":
		err = startPayments(*dir)
	case "worker":
		runWorker(services)
	default:
		err = fmt.Errorf("unknown role %q", *role)
	}
	if err != nil {
		log.Fatal(err)
	}
	log.Fatal(http.ListenAndServe(*listen, nil))
}
