package main

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"strconv"
)

// A gateway calls the JSON paths of etcd's API. Go writes a []byte in Base64, as they expect.
type gateway struct {
	store  *store
	url    string
	client *http.Client
}

type object = map[string]any

// A reply has the fields that the features check, of any response.
type reply struct {
	Header     struct{ Revision string }
	Kvs        []struct{ Value []byte }
	Succeeded  bool
	ID         string
	GrantedTTL string
	Members    []object
	Result     *reply
}

func newGateway(s *store, endpoint string) *gateway {
	return &gateway{s, endpoint + "/v3/", &http.Client{Transport: &http.Transport{MaxIdleConnsPerHost: 1000}}}
}

func (g *gateway) features() map[string]feature {
	return map[string]feature{
		"write":           g.write,
		"read":            g.read(false),
		"local-read":      g.read(true),
		"range":           g.readRange,
		"compare-and-set": g.compareAndSet,
		"grant":           g.grant,
		"renew":           g.renew,
		"time-to-live":    g.timeToLive,
		"members":         g.members,
		"status":          g.status,
	}
}

func (g *gateway) post(path string, request object) (answer reply, err error) {
	body, err := json.Marshal(request)
	if err != nil {
		return answer, err
	}
	response, err := g.client.Post(g.url+path, "application/json", bytes.NewReader(body))
	if err != nil {
		return answer, err
	}
	defer response.Body.Close()
	if body, err = io.ReadAll(response.Body); err != nil {
		return answer, err
	}
	if response.StatusCode != http.StatusOK {
		return answer, fmt.Errorf("%s: %s", response.Status, body)
	}
	err = json.Unmarshal(body, &answer)
	return answer, err
}

func (g *gateway) write(_ context.Context, size int) (operation, error) {
	text := []byte(value(size))
	return func() error {
		_, err := g.post("kv/put", object{"key": []byte(anyKey(size)), "value": text})
		return err
	}, nil
}

func (g *gateway) read(isSerializable bool) feature {
	return func(ctx context.Context, size int) (operation, error) {
		return func() error {
			read, err := g.post("kv/range", object{"key": []byte(anyKey(size)), "serializable": isSerializable})
			if err != nil {
				return err
			}
			if len(read.Kvs) == 0 {
				return errors.New("the key is missing")
			}
			return expect("the value's size", len(read.Kvs[0].Value), size)
		}, g.store.fill(ctx, size)
	}
}

func (g *gateway) readRange(ctx context.Context, size int) (operation, error) {
	return func() error {
		read, err := g.post("kv/range", object{"key": []byte(key(size, 0)), "range_end": []byte(key(size, keysPerRange))})
		if err != nil {
			return err
		}
		return expect("the number of keys", len(read.Kvs), keysPerRange)
	}, g.store.fill(ctx, size)
}

func (g *gateway) compareAndSet(_ context.Context, size int) (operation, error) {
	own, text, revision := []byte(newKey()), []byte(value(size)), "0"
	return func() error {
		compared, err := g.post("kv/txn", object{
			"compare": []object{{"key": own, "target": "MOD", "mod_revision": revision}},
			"success": []object{{"request_put": object{"key": own, "value": text}}},
		})
		if err != nil {
			return err
		}
		if !compared.Succeeded {
			return errors.New("the comparison has failed")
		}
		revision = compared.Header.Revision
		return nil
	}, nil
}

func (g *gateway) grant(context.Context, int) (operation, error) {
	return func() error {
		lease, err := g.post("lease/grant", object{"TTL": leaseSeconds})
		if err != nil {
			return err
		}
		_, err = g.post("lease/revoke", object{"ID": lease.ID})
		return err
	}, nil
}

func (g *gateway) renew(context.Context, int) (operation, error) {
	lease, err := g.post("lease/grant", object{"TTL": leaseSeconds})
	return func() error {
		renewed, err := g.post("lease/keepalive", object{"ID": lease.ID})
		if err == nil && (renewed.Result == nil || renewed.Result.ID != lease.ID) {
			return errors.New("the lease was not renewed")
		}
		return err
	}, err
}

func (g *gateway) timeToLive(context.Context, int) (operation, error) {
	lease, err := g.post("lease/grant", object{"TTL": leaseSeconds})
	return func() error {
		read, err := g.post("lease/timetolive", object{"ID": lease.ID})
		if err == nil && read.GrantedTTL != strconv.Itoa(leaseSeconds) {
			return errors.New("the lease is missing")
		}
		return err
	}, err
}

func (g *gateway) members(context.Context, int) (operation, error) {
	return func() error {
		list, err := g.post("cluster/member/list", object{})
		if err != nil {
			return err
		}
		return expect("the number of members", len(list.Members), 3)
	}, nil
}

func (g *gateway) status(context.Context, int) (operation, error) {
	return func() error {
		_, err := g.post("maintenance/status", object{})
		return err
	}, nil
}
