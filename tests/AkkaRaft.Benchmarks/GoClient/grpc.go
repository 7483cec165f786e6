package main

import (
	"context"
	"errors"
	"fmt"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"
	"go.etcd.io/etcd/client/v3/concurrency"
)

func (s *store) grpcFeatures() map[string]feature {
	return map[string]feature{
		"write":           s.write,
		"read":            s.read(),
		"local-read":      s.read(clientv3.WithSerializable()),
		"range":           s.readRange,
		"compare-and-set": s.compareAndSet,
		"event":           s.event,
		"open-watch":      s.openWatch,
		"grant":           s.grant,
		"renew":           s.renew,
		"time-to-live":    s.timeToLive,
		"lock":            s.lock,
		"members":         s.members,
		"status":          s.status,
		"hold-leases":     s.holdLease,
	}
}

func (s *store) write(ctx context.Context, bytes int) (operation, error) {
	text := value(bytes)
	return func() error {
		_, err := s.client.Put(ctx, anyKey(bytes), text)
		return err
	}, nil
}

func (s *store) read(options ...clientv3.OpOption) feature {
	return func(ctx context.Context, bytes int) (operation, error) {
		return func() error {
			read, err := s.client.Get(ctx, anyKey(bytes), options...)
			if err != nil {
				return err
			}
			if len(read.Kvs) == 0 {
				return errors.New("the key is missing")
			}
			return expect("the value's size", len(read.Kvs[0].Value), bytes)
		}, s.fill(ctx, bytes)
	}
}

func (s *store) readRange(ctx context.Context, bytes int) (operation, error) {
	return func() error {
		read, err := s.client.Get(ctx, key(bytes, 0), clientv3.WithRange(key(bytes, keysPerRange)))
		if err != nil {
			return err
		}
		return expect("the number of keys", len(read.Kvs), keysPerRange)
	}, s.fill(ctx, bytes)
}

func (s *store) compareAndSet(ctx context.Context, bytes int) (operation, error) {
	own, text, revision := newKey(), value(bytes), int64(0)
	return func() error {
		isUnchanged := clientv3.Compare(clientv3.ModRevision(own), "=", revision)
		compared, err := s.client.Txn(ctx).If(isUnchanged).Then(clientv3.OpPut(own, text)).Commit()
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

func (s *store) event(ctx context.Context, bytes int) (operation, error) {
	own, text := newKey(), value(bytes)
	changes, err := s.watch(ctx, own)
	return func() error {
		if _, err := s.client.Put(ctx, own, text); err != nil {
			return err
		}
		return expect("the number of events", len((<-changes).Events), 1)
	}, err
}

func (s *store) openWatch(ctx context.Context, _ int) (operation, error) {
	own := newKey()
	return func() error {
		open, cancel := context.WithCancel(ctx)
		defer cancel()
		_, err := s.watch(open, own)
		return err
	}, nil
}

func (s *store) watch(ctx context.Context, key string) (clientv3.WatchChan, error) {
	changes := s.client.Watch(ctx, key, clientv3.WithCreatedNotify())
	if first := <-changes; !first.Created {
		return nil, fmt.Errorf("the watch was not created: %v", first.Err())
	}
	return changes, nil
}

func (s *store) grant(ctx context.Context, _ int) (operation, error) {
	return func() error {
		lease, err := s.client.Grant(ctx, leaseSeconds)
		if err != nil {
			return err
		}
		_, err = s.client.Revoke(ctx, lease.ID)
		return err
	}, nil
}

func (s *store) renew(ctx context.Context, _ int) (operation, error) {
	lease, err := s.client.Grant(ctx, leaseSeconds)
	return func() error {
		_, err := s.client.KeepAliveOnce(ctx, lease.ID)
		return err
	}, err
}

func (s *store) timeToLive(ctx context.Context, _ int) (operation, error) {
	lease, err := s.client.Grant(ctx, leaseSeconds)
	return func() error {
		read, err := s.client.TimeToLive(ctx, lease.ID)
		if err != nil {
			return err
		}
		return expect("the granted time to live", int(read.GrantedTTL), leaseSeconds)
	}, err
}

func (s *store) lock(ctx context.Context, _ int) (operation, error) {
	own := newKey()
	// KeyValueClient gives each lock a lease of its own, so this does too.
	return func() error {
		session, err := concurrency.NewSession(s.client, concurrency.WithTTL(leaseSeconds))
		if err != nil {
			return err
		}
		return errors.Join(concurrency.NewMutex(session, own).Lock(ctx), session.Close())
	}, nil
}

func (s *store) members(ctx context.Context, _ int) (operation, error) {
	return func() error {
		list, err := s.client.MemberList(ctx)
		if err != nil {
			return err
		}
		return expect("the number of members", len(list.Members), 3)
	}, nil
}

func (s *store) status(ctx context.Context, _ int) (operation, error) {
	// The client's own Status opens a connection for each call.
	maintenance := clientv3.RetryMaintenanceClient(s.client, s.client.ActiveConnection())
	onConnection := clientv3.NewMaintenanceFromMaintenanceClient(maintenance, s.client)
	return func() error {
		_, err := onConnection.Status(ctx, "")
		return err
	}, nil
}

// holdLease leaves the renewals to the client, which sends all of them on one stream. An operation waits for the next one.
func (s *store) holdLease(ctx context.Context, _ int) (operation, error) {
	lease, err := s.client.Grant(ctx, 10)
	if err != nil {
		return nil, err
	}
	renewals, err := s.client.KeepAlive(ctx, lease.ID)
	return func() error {
		if _, isHeld := <-renewals; !isHeld {
			// The channel stays closed. Without a pause, one lease would count as many.
			time.Sleep(10 * time.Second)
			return fmt.Errorf("the client has given up lease %x", lease.ID)
		}
		return nil
	}, err
}
