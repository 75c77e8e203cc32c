package main

import (
	"database/sql"
	"errors"

	"gorm.io/driver/mysql"
	"gorm.io/gorm"
	"gorm.io/gorm/clause"
)

type Customer struct {
	gorm.Model
	Name   string  `gorm:"size:50;uniqueIndex;comment:as on the invoice"`
	Active bool    `gorm:"default:true"`
	Orders []Order `gorm:"constraint:OnDelete:CASCADE"`
}

type Order struct {
	ID         uint
	CustomerID uint
	Total      float64 `gorm:"type:decimal(9,2);not null;check:total >= 0"`
}

func useOrm(pool *sql.DB) {
	db := must(gorm.Open(mysql.New(mysql.Config{Conn: pool}), &gorm.Config{TranslateError: true}))
	succeed(db.AutoMigrate(&Customer{}, &Order{}))
	changes := 0
	succeed(db.Callback().Raw().After("gorm:raw").Register("count", func(*gorm.DB) { changes++ }))
	succeed(db.AutoMigrate(&Customer{}, &Order{}))
	check("migrated once", changes == 0)

	ann := Customer{Name: "Ann", Orders: []Order{{Total: 5}, {Total: 7.5}}}
	succeed(db.Create(&ann).Error)
	var found Customer
	succeed(db.Clauses(clause.Locking{Strength: "UPDATE"}).Preload("Orders").First(&found, "name = ?", "ann").Error)
	check("associations", found.Active && len(found.Orders) == 2 && found.Orders[1] == ann.Orders[1])
	check("duplicate", errors.Is(db.Create(&Customer{Name: "Ann"}).Error, gorm.ErrDuplicatedKey))
}
