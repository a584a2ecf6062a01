// Uses the agency of an emulated cluster with the package `agency` of go-driver, and a coordinator with its client.
//
//	go run go_driver.go AGENT_URL COORDINATOR_URL
package main

import (
	"context"
	"fmt"
	"log"
	"os"
	"reflect"
	"time"

	driver "github.com/arangodb/go-driver"
	"github.com/arangodb/go-driver/agency"
	"github.com/arangodb/go-driver/http"
)

var passed, failed int

func check(name string, isRight bool, details ...interface{}) {
	if isRight {
		passed++
		return
	}
	failed++
	fmt.Println("failed:", name, details)
}

func main() {
	ctx, cancel := context.WithTimeout(context.Background(), time.Minute)
	defer cancel()
	endpoints := http.ConnectionConfig{Endpoints: []string{os.Args[1]}}
	connection, err := agency.NewAgencyConnection(endpoints)
	if err != nil {
		log.Fatal(err)
	}
	store, err := agency.NewAgency(connection)
	if err != nil {
		log.Fatal(err)
	}
	useAgency(ctx, store)
	useLock(ctx, store)
	useTransactions(ctx, store)
	check("health", agency.AreAgentsHealthy(ctx, []driver.Connection{connection}) == nil)
	useCoordinator(ctx)
	fmt.Printf("go-driver %s: %d passed, %d failed\n", driver.DriverVersion(), passed, failed)
	if failed > 0 {
		os.Exit(1)
	}
}

func useAgency(ctx context.Context, store agency.Agency) {
	key := []string{"go", "key"}
	var value string
	check("missing key", agency.IsKeyNotFound(store.ReadKey(ctx, key, &value)))
	check("write", store.WriteKey(ctx, key, "first", 0) == nil)
	err := store.ReadKey(ctx, key, &value)
	check("read", err == nil && value == "first", err, value)
	check("write if empty", driver.IsPreconditionFailed(store.WriteKeyIfEmpty(ctx, key, "second", 0)))
	check("write if equal", store.WriteKeyIfEqualTo(ctx, key, "second", "first", 0) == nil)
	check("write if not equal", driver.IsPreconditionFailed(store.WriteKeyIfEqualTo(ctx, key, "third", "first", 0)))
	condition := agency.WriteCondition{}.IfEqualTo(key, "second").IfEmpty([]string{"go", "other"})
	check("conditions", store.WriteKey(ctx, []string{"go", "third"}, 3, 0, condition) == nil)
	check("remove if not equal", driver.IsPreconditionFailed(store.RemoveKeyIfEqualTo(ctx, key, "first")))
	check("remove if equal", store.RemoveKeyIfEqualTo(ctx, key, "second") == nil)
}

type logger struct{}

func (logger) Errorf(text string, arguments ...interface{}) { log.Printf(text, arguments...) }

func useLock(ctx context.Context, store agency.Agency) {
	key := []string{"go", "lock"}
	first, err := agency.NewLock(logger{}, store, key, "first", 5*time.Second)
	check("new lock", err == nil, err)
	second, _ := agency.NewLock(logger{}, store, key, "second", 5*time.Second)
	check("lock", first.Lock(ctx) == nil && first.IsLocked())
	check("locked by another", agency.IsAlreadyLocked(second.Lock(ctx)))
	check("unlock", first.Unlock(ctx) == nil && !first.IsLocked())
	check("lock again", second.Lock(ctx) == nil && second.Unlock(ctx) == nil)
}

func useTransactions(ctx context.Context, store agency.Agency) {
	list := []string{"go", "list"}
	write := func(changes ...agency.KeyChanger) error {
		transaction := agency.NewTransaction("", agency.TransactionOptions{})
		for _, change := range changes {
			transaction.AddKey(change)
		}
		return store.WriteTransaction(ctx, transaction)
	}
	check("set", write(agency.NewKeySet(list, []int{1}, 0)) == nil)
	check("push, replace, erase", write(agency.NewKeyArrayPush(list, 2)) == nil &&
		write(agency.NewKeyArrayReplace(list, 1, 5)) == nil && write(agency.NewKeyArrayErase(list, 2)) == nil)
	var values []int
	err := store.ReadKey(ctx, list, &values)
	check("list", err == nil && reflect.DeepEqual(values, []int{5}), err, values)
	transaction := agency.NewTransaction("", agency.TransactionOptions{})
	transaction.AddKey(agency.NewKeyDelete(list))
	check("condition", transaction.AddCondition(list, agency.NewConditionIfEqual([]int{6})) == nil)
	check("failed condition", driver.IsPreconditionFailed(store.WriteTransaction(ctx, transaction)))
	check("delete", write(agency.NewKeyDelete(list)) == nil && agency.IsKeyNotFound(store.ReadKey(ctx, list, &values)))
}

func useCoordinator(ctx context.Context) {
	connection, err := http.NewConnection(http.ConnectionConfig{Endpoints: []string{os.Args[2]}})
	if err != nil {
		log.Fatal(err)
	}
	client, err := driver.NewClient(driver.ClientConfig{
		Connection:     connection,
		Authentication: driver.BasicAuthentication("root", ""),
	})
	if err != nil {
		log.Fatal(err)
	}
	version, err := client.Version(ctx)
	check("version", err == nil && version.Server == "arango", err)
	role, err := client.ServerRole(ctx)
	check("role", err == nil && role == driver.ServerRoleCoordinator, err, role)
	cluster, err := client.Cluster(ctx)
	check("cluster", err == nil, err)
	health, err := cluster.Health(ctx)
	check("cluster health", err == nil && len(health.Health) == 4, err, len(health.Health))
	database, err := client.CreateDatabase(ctx, "go", nil)
	check("database", err == nil, err)
	collection, err := database.CreateCollection(ctx, "things", &driver.CreateCollectionOptions{
		NumberOfShards:    3,
		ReplicationFactor: 2,
	})
	check("collection", err == nil, err)
	properties, err := collection.Properties(ctx)
	check("properties", err == nil && properties.NumberOfShards == 3, err, properties)
	inventory, err := cluster.DatabaseInventory(ctx, database)
	check("inventory", err == nil && len(inventory.Collections) > 0, err)
	check("remove", collection.Remove(ctx) == nil && database.Remove(ctx) == nil)
	_, err = client.Database(ctx, "missing")
	check("missing database", driver.IsNotFound(err), err)
}
