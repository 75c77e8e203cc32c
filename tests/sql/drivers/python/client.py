"""PyMySQL and SQLAlchemy against the server on the given port. Prints `ok NAME` for each check."""
import datetime
import decimal
import sys

import pymysql
import sqlalchemy as sa
from sqlalchemy import orm

from checks import check

port = int(sys.argv[1])


def use_driver():
    connection = pymysql.connect(host="127.0.0.1", port=port, user="app", password="secret", database="test")
    cursor = connection.cursor()
    cursor.execute("CREATE TABLE py (id BIGINT UNSIGNED PRIMARY KEY, d DECIMAL(9,2), s TEXT, b BLOB, at DATETIME(6), t TIME)")
    moment = datetime.datetime(2024, 2, 29, 1, 2, 3, 45)
    row = (2**64 - 1, decimal.Decimal("-1.50"), "it's \\ 😀", bytes(range(256)), moment, datetime.timedelta(hours=30))
    cursor.execute("INSERT INTO py VALUES (%s, %s, %s, %s, %s, %s)", row)
    connection.commit()
    cursor.executemany("INSERT INTO py (id) VALUES (%s)", range(1000))
    check("batch", cursor.rowcount, 1000)
    connection.rollback()
    cursor.execute("SELECT * FROM py")
    check("values", cursor.fetchall(), (row,))
    connection.close()


class Base(orm.DeclarativeBase):
    pass


class Author(Base):
    __tablename__ = "author"
    id = sa.Column(sa.Integer, primary_key=True)
    name = sa.Column(sa.String(50), unique=True, nullable=False)
    active = sa.Column(sa.Boolean, default=True)
    joined = sa.Column(sa.DateTime, server_default=sa.func.now())
    books = orm.relationship("Book", order_by="Book.id", cascade="all, delete-orphan", passive_deletes=True)


class Book(Base):
    __tablename__ = "book"
    id = sa.Column(sa.Integer, primary_key=True)
    author_id = sa.Column(sa.ForeignKey("author.id", ondelete="CASCADE"))
    price = sa.Column(sa.Numeric(6, 2), index=True)
    facts = sa.Column(sa.JSON)


def use_orm():
    engine = sa.create_engine(f"mysql+pymysql://app:secret@127.0.0.1:{port}/test")
    Base.metadata.create_all(engine)
    with orm.Session(engine) as session:
        session.add_all([Author(name="Ann", books=[Book(price=5, facts={"pages": 90}), Book(price=7.5)]), Author(name="Bo")])
        session.commit()
        totals = sa.select(Author.name, sa.func.sum(Book.price)).outerjoin(Book).group_by(Author.id).order_by(Author.name)
        check("join", session.execute(totals).all(), [("Ann", decimal.Decimal("12.50")), ("Bo", None)])
        check("json", session.scalars(sa.select(Book.facts).where(Book.facts["pages"].as_integer() == 90)).all(), [{"pages": 90}])
        try:
            with session.begin_nested():
                session.add(Author(name="ANN"))
        except sa.exc.IntegrityError as error:
            check("savepoint", error.orig.args[0], 1062)
        session.delete(session.scalars(sa.select(Author).where(Author.books.any()).with_for_update()).one())
        session.commit()
        check("cascade", session.query(Book).count(), 0)
    book = sa.Table("book", sa.MetaData(), autoload_with=engine)
    check("reflection", [str(book.c.price.type), *(key.target_fullname for key in book.foreign_keys)], ["DECIMAL(6, 2)", "author.id"])
    Base.metadata.drop_all(engine)


use_driver()
use_orm()
