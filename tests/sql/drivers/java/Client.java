import module java.base;
import module java.sql;

/** Connector/J against the server on the given port, with the given URL options. Prints "ok NAME" for each check. */
public class Client {
  public static void main(String[] args) throws SQLException {
    String url = "jdbc:mysql://127.0.0.1:" + args[0] + "/test?allowPublicKeyRetrieval=true&" + args[1];
    try (Connection connection = DriverManager.getConnection(url, "sha2", "secret")) {
      connection.createStatement().execute(
          "CREATE TABLE j (id INT AUTO_INCREMENT PRIMARY KEY, d DECIMAL(9,2), s VARCHAR(20), at DATETIME(6), flag BOOLEAN, KEY (s))");
      connection.createStatement().execute("CREATE TABLE k (j_id INT, CONSTRAINT owner FOREIGN KEY (j_id) REFERENCES j (id))");
      writeAndRead(connection);
      rollBack(connection);
      describe(connection.getMetaData());
      cancel(connection);
    }
  }

  static void writeAndRead(Connection connection) throws SQLException {
    List<Object> row = List.of(new BigDecimal("-1.50"), "it's é", LocalDateTime.of(2024, 2, 29, 1, 2, 3, 45000), true);
    PreparedStatement insert = connection.prepareStatement("INSERT INTO j VALUES (NULL, ?, ?, ?, ?)", Statement.RETURN_GENERATED_KEYS);
    for (int copy = 0; copy < 3; copy++) {
      for (int at = 0; at < row.size(); at++) insert.setObject(at + 1, row.get(at));
      insert.addBatch();
    }
    insert.executeBatch();
    check("keys", column(insert.getGeneratedKeys(), "GENERATED_KEY"), List.of("1", "2", "3"));
    PreparedStatement select = connection.prepareStatement("SELECT d, s, at, flag FROM j WHERE id = ?");
    select.setInt(1, 2);
    ResultSet found = select.executeQuery();
    found.next();
    check("values", List.of(found.getObject(1), found.getObject(2), found.getObject(3), found.getObject(4)), row);
  }

  static void rollBack(Connection connection) throws SQLException {
    connection.setTransactionIsolation(Connection.TRANSACTION_READ_COMMITTED);
    connection.setAutoCommit(false);
    Statement statement = connection.createStatement();
    statement.execute("DELETE FROM j WHERE id = 1");
    Savepoint savepoint = connection.setSavepoint();
    statement.execute("DELETE FROM j");
    connection.rollback(savepoint);
    connection.commit();
    check("savepoint", column(statement.executeQuery("SELECT id FROM j ORDER BY id"), "id"), List.of("2", "3"));
  }

  static void describe(DatabaseMetaData metadata) throws SQLException {
    check("tables", column(metadata.getTables("test", null, "%", null), "TABLE_NAME"), List.of("j", "k"));
    check("columns", column(metadata.getColumns("test", null, "j", "%"), "COLUMN_NAME"), List.of("id", "d", "s", "at", "flag"));
    check("indexes", column(metadata.getIndexInfo("test", null, "j", false, false), "INDEX_NAME"), List.of("PRIMARY", "s"));
    check("references", column(metadata.getImportedKeys("test", null, "k"), "FK_NAME"), List.of("owner"));
    check("referrers", column(metadata.getExportedKeys("test", null, "j"), "FKTABLE_NAME"), List.of("k"));
    check("primary key", column(metadata.getPrimaryKeys("test", null, "j"), "COLUMN_NAME"), List.of("id"));
    check("routines", column(metadata.getProcedures("test", null, "%"), "PROCEDURE_NAME"), List.of());
    // Hibernate asks at every start.
    check("keywords", metadata.getSQLKeywords().contains("STRAIGHT_JOIN"), true);
  }

  static void cancel(Connection connection) throws SQLException {
    Statement statement = connection.createStatement();
    statement.setQueryTimeout(1);
    try {
      statement.execute("SELECT SLEEP(600)");
    } catch (SQLException error) {
      // For a statement prepared on the server, the driver passes on the server's error.
      boolean wasCancelled = error instanceof SQLTimeoutException || error.getErrorCode() == 1317;
      check("timeout", wasCancelled && connection.isValid(60), true);
    }
  }

  static List<String> column(ResultSet rows, String name) throws SQLException {
    List<String> values = new ArrayList<>();
    while (rows.next()) values.add(rows.getString(name));
    return values;
  }

  static void check(String name, Object actual, Object expected) {
    IO.println(actual.equals(expected) ? "ok " + name : "FAIL " + name + ": " + actual + " instead of " + expected);
  }
}
