// This program is the load of `features` for etcd's API. It calls etcd and AkkaRaft alike, with etcd's own client or through the JSON
// gateway. It takes the same orders as AkkaRaft.Benchmarks.Application.
package main

import (
	"context"
	"encoding/json"
	"errors"
	"flag"
	"fmt"
	"io"
	"log"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"time"

	"go.etcd.io/etcd/client/pkg/v3/transport"
	clientv3 "go.etcd.io/etcd/client/v3"
)

func main() {
	endpoint := flag.String("endpoint", "", "the URL of a member")
	usesJSON := flag.Bool("json", false, "call the JSON gateway")
	certificates := flag.String("certificates", "", "the folder with ca.pem, client.pem and client.key")
	flag.Parse()

	client, err := connect(*endpoint, *certificates)
	check(err)
	s := &store{client: client, filled: map[int]bool{}}
	features := s.grpcFeatures()
	if *usesJSON {
		features = newGateway(s, *endpoint).features()
	}

	output := json.NewEncoder(os.Stdout)
	check(output.Encode(slices.Sorted(maps.Keys(features))))
	input := json.NewDecoder(os.Stdin)
	for {
		var next order
		err := input.Decode(&next)
		if errors.Is(err, io.EOF) {
			return
		}
		check(err)
		result, err := run(next, features[next.Feature])
		check(err)
		check(s.compact(context.Background()))
		check(output.Encode(result))
	}
}

func connect(endpoint, certificates string) (*clientv3.Client, error) {
	config := clientv3.Config{Endpoints: []string{endpoint}, DialTimeout: 5 * time.Second}
	if certificates != "" {
		files := transport.TLSInfo{
			TrustedCAFile: filepath.Join(certificates, "ca.pem"),
			CertFile:      filepath.Join(certificates, "client.pem"),
			KeyFile:       filepath.Join(certificates, "client.key"),
		}
		tls, err := files.ClientConfig()
		if err != nil {
			return nil, fmt.Errorf("reading the certificates: %w", err)
		}
		config.TLS = tls
	}
	return clientv3.New(config)
}

func check(err error) {
	if err != nil {
		log.Fatal(err)
	}
}
