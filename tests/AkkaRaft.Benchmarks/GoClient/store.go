package main

import (
	"context"
	"crypto/rand"
	"encoding/base64"
	"errors"
	"fmt"
	mathrand "math/rand"
	"strings"
	"sync"

	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	clientv3 "go.etcd.io/etcd/client/v3"
)

const (
	keysPerSize  = 256
	keysPerRange = 100
	leaseSeconds = 30
)

// A store holds the keys that the features read and write.
type store struct {
	client *clientv3.Client
	gate   sync.Mutex
	filled map[int]bool
}

// fill sets each key for values of one size, once.
func (s *store) fill(ctx context.Context, bytes int) error {
	s.gate.Lock()
	defer s.gate.Unlock()
	for number := 0; number < keysPerSize && !s.filled[bytes]; number++ {
		if _, err := s.client.Put(ctx, key(bytes, number), value(bytes)); err != nil {
			return err
		}
	}
	s.filled[bytes] = true
	return nil
}

// compact frees the old values, which would exceed etcd's quota.
func (s *store) compact(ctx context.Context) error {
	read, err := s.client.Get(ctx, "none")
	if err != nil {
		return err
	}
	_, err = s.client.Compact(ctx, read.Header.Revision, clientv3.WithCompactPhysical())
	if errors.Is(err, rpctypes.ErrCompacted) {
		// Nothing was written since the last order.
		return nil
	}
	return err
}

func key(bytes, number int) string {
	return fmt.Sprintf("%d/%03d", bytes, number)
}

func anyKey(bytes int) string {
	return key(bytes, mathrand.Intn(keysPerSize))
}

// newKey returns a key that no other caller uses.
func newKey() string {
	return "own/" + strings.ReplaceAll(value(16), "/", "_")
}

func value(bytes int) string {
	random := make([]byte, bytes)
	_, err := rand.Read(random)
	check(err)
	return base64.StdEncoding.EncodeToString(random)[:bytes]
}
