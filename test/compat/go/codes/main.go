// The requests of default-codes.test.ts.
package main

import (
	"fmt"
	"log"
	"os"
	"time"

	"github.com/go-zookeeper/zk"
)

func main() {
	conn, _, err := zk.Connect([]string{os.Args[1]}, 30*time.Second)
	if err != nil {
		log.Fatal(err)
	}
	defer conn.Close()
	report := func(outcome error) {
		fmt.Println(outcome)
		if _, _, err := conn.Get("/small"); err != nil {
			log.Fatal(err)
		}
	}
	data := make([]byte, 100_000)
	_, err = conn.Set("/small", data, -1)
	report(err)
	_, err = conn.Multi(
		&zk.CheckVersionRequest{Path: "/", Version: -1},
		&zk.SetDataRequest{Path: "/small", Data: data, Version: -1},
	)
	report(err)
	_, _, err = conn.Get("/throttled")
	report(err)
}
