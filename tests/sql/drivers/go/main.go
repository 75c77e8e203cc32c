// go-sql-driver and GORM against the server on the given port. Prints "ok NAME" for each check.
package main

import (
	"bytes"
	"context"
	"database/sql"
	"errors"
	"fmt"
	"math"
	"os"
	"time"

	"github.com/go-sql-driver/mysql"
)

func must[T any](value T, err error) T {
	succeed(err)
	return value
}

func succeed(err error) {
	if err != nil {
		panic(err)
	}
}

func check(name string, holds bool) {
	if holds {
		fmt.Println("ok", name)
	} else {
		fmt.Println("FAIL", name)
	}
}

func main() {
	// The small packet size makes the driver send the blob in pieces.
	db := must(sql.Open("mysql", "sha2:secret@tcp(127.0.0.1:"+os.Args[1]+")/test?parseTime=true&maxAllowedPacket=4096"))
	must(db.Exec("CREATE TABLE go (id INT AUTO_INCREMENT PRIMARY KEY, u BIGINT UNSIGNED, s TEXT, b BLOB, at DATETIME(6))"))
	moment := time.Date(2024, 2, 29, 1, 2, 3, 45000, time.UTC)
	blob := bytes.Repeat([]byte{0, 0xff, '\''}, 10000)
	result := must(db.Exec("INSERT INTO go VALUES (?, ?, ?, ?, ?)", nil, uint64(math.MaxUint64), "é😀", blob, moment))
	check("key", must(result.LastInsertId()) == 1)

	tx := must(db.BeginTx(context.Background(), &sql.TxOptions{Isolation: sql.LevelReadCommitted}))
	check("delete", must(must(tx.Exec("DELETE FROM go")).RowsAffected()) == 1)
	succeed(tx.Rollback())

	var number uint64
	var text string
	var data []byte
	var at time.Time
	succeed(db.QueryRow("SELECT u, s, b, at FROM go WHERE id = ? LIMIT ?", 1, 1).Scan(&number, &text, &data, &at))
	check("values", number == math.MaxUint64 && text == "é😀" && bytes.Equal(data, blob) && at.Equal(moment))

	_, err := db.Exec("INSERT INTO go (id) VALUES (1)")
	failure, isOfServer := errors.AsType[*mysql.MySQLError](err)
	check("error", isOfServer && failure.Number == 1062)

	useOrm(db)
}
