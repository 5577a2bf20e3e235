package weir.popularity;

import com.fasterxml.jackson.databind.ObjectMapper;
import java.io.IOException;
import java.math.BigDecimal;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.List;
import java.util.Map;
import java.util.Properties;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * Writes the totals to PostgreSQL, in one transaction per batch.
 *
 * <p>The tables match the Go calculator's, so that the same queries work. They only hold results:
 * neither calculator can resume from data that the other wrote.
 */
final class PostgresStore implements AutoCloseable {
    private static final String TABLES = """
            CREATE TABLE IF NOT EXISTS weir_state (one boolean PRIMARY KEY DEFAULT true CHECK (one), identity jsonb NOT NULL);
            CREATE TABLE IF NOT EXISTS weir_partition (
                partition int PRIMARY KEY, state text NOT NULL, owner text, epoch bigint NOT NULL, position jsonb NOT NULL);
            CREATE TABLE IF NOT EXISTS weir_page (
                partition int, page text COLLATE "C", n bigint NOT NULL, clicks bigint NOT NULL, stay_nano numeric(39) NOT NULL,
                likes bigint NOT NULL, changed bigint NOT NULL, PRIMARY KEY (partition, page));
            CREATE TABLE IF NOT EXISTS weir_weight (
                one boolean PRIMARY KEY DEFAULT true CHECK (one), click numeric NOT NULL, minute numeric NOT NULL, liked numeric NOT NULL);
            CREATE OR REPLACE VIEW weir_popularity AS
                SELECT page, clicks + stay + likes AS popularity, clicks, stay, likes FROM (
                    SELECT page, sum(p.clicks) * w.click AS clicks, sum(p.stay_nano) * 0.000000001 * w.minute AS stay, sum(p.likes) * w.liked AS likes
                    FROM weir_page p CROSS JOIN weir_weight w GROUP BY page, w.click, w.minute, w.liked) parts""";

    private final Connection connection;
    private final Identity identity;

    /** Connects to {@code postgres://user@host/database} and creates the tables. Fails if they belong to another calculator. */
    PostgresStore(String url, Identity identity, Weights weights) throws Exception {
        this.identity = identity;
        connection = connect(URI.create(url));
        connection.setAutoCommit(false);
        try (Statement statement = connection.createStatement()) {
            statement.execute(TABLES);
        }
        execute("INSERT INTO weir_state (identity) VALUES (?::jsonb) ON CONFLICT DO NOTHING", new ObjectMapper().writeValueAsString(identity));
        try (Statement statement = connection.createStatement();
                ResultSet rows = statement.executeQuery("SELECT identity->>'state' FROM weir_state")) {
            rows.next();
            if (!identity.state().equals(rows.getString(1))) {
                throw new IllegalStateException("--store: the schema belongs to another calculator (state " + rows.getString(1)
                        + "); select an empty schema with ?search_path=SCHEMA");
            }
        }
        execute("INSERT INTO weir_weight (click, minute, liked) VALUES (?, ?, ?)"
                + " ON CONFLICT (one) DO UPDATE SET click = excluded.click, minute = excluded.minute, liked = excluded.liked",
                weights.click(), weights.minute(), weights.like());
        connection.commit();
    }

    private static Connection connect(URI url) throws IOException, SQLException {
        Properties properties = new Properties();
        String[] account = url.getUserInfo() == null ? new String[0] : url.getUserInfo().split(":", 2);
        if (account.length > 0) {
            properties.setProperty("user", account[0]);
        }
        String password = account.length > 1 ? account[1] : System.getenv("PGPASSWORD");
        String credentials = System.getenv("CREDENTIALS_DIRECTORY");
        if (credentials != null && Files.exists(Path.of(credentials, "secret"))) {
            password = Files.readString(Path.of(credentials, "secret"));
        }
        if (password != null) {
            properties.setProperty("password", password);
        }
        properties.setProperty("reWriteBatchedInserts", "true");
        properties.setProperty("socketTimeout", "120"); // in seconds; a host that loses power does not close its connections
        String options = url.getRawQuery() == null ? "" : "?" + url.getRawQuery().replace("search_path=", "currentSchema=");
        return DriverManager.getConnection("jdbc:postgresql://" + url.getHost() + (url.getPort() < 0 ? "" : ":" + url.getPort()) + url.getRawPath() + options, properties);
    }

    private void execute(String sql, Object... values) throws SQLException {
        try (PreparedStatement statement = connection.prepareStatement(sql)) {
            set(statement, values);
            statement.execute();
        }
    }

    private static void set(PreparedStatement statement, Object... values) throws SQLException {
        for (int i = 0; i < values.length; i++) {
            statement.setObject(i + 1, values[i]);
        }
    }

    /**
     * Writes the pages that a batch changed, or all pages if the database is missing earlier batches.
     *
     * @param from the batch's start offset for each partition
     */
    void write(PageSums pages, List<PageSum> changed, SortedMap<Integer, Long> from) throws SQLException {
        SortedMap<Integer, Long> next = pages.offsets();
        SortedMap<Integer, Long> written = written();
        boolean follows = written.equals(from) || written.equals(next); // equals next if the batch is being replayed
        try (PreparedStatement page = connection.prepareStatement("""
                INSERT INTO weir_page (partition, page, n, clicks, stay_nano, likes, changed) VALUES (?, ?, ?, ?, ?, ?, ?)
                ON CONFLICT (partition, page) DO UPDATE SET n = excluded.n, clicks = excluded.clicks,
                    stay_nano = excluded.stay_nano, likes = excluded.likes, changed = excluded.changed""")) {
            for (PageSum sum : follows ? changed : pages.all()) {
                if (!sum.isBad()) {
                    set(page, sum.partition(), sum.page(), sum.sums().n(), sum.sums().clicks(), new BigDecimal(sum.sums().stayNano()),
                            sum.sums().like(), next.get(sum.partition()));
                    page.addBatch();
                }
            }
            page.executeBatch();
        }
        for (Map.Entry<Integer, Long> offset : next.entrySet()) {
            execute("INSERT INTO weir_partition (partition, state, epoch, position) VALUES (?, ?, 1, jsonb_build_object('next', ?))"
                    + " ON CONFLICT (partition) DO UPDATE SET position = excluded.position",
                    offset.getKey(), identity.state(), offset.getValue());
        }
        connection.commit();
    }

    private SortedMap<Integer, Long> written() throws SQLException {
        SortedMap<Integer, Long> offsets = new TreeMap<>();
        try (Statement statement = connection.createStatement();
                ResultSet rows = statement.executeQuery("SELECT partition, (position->>'next')::bigint FROM weir_partition")) {
            while (rows.next()) {
                offsets.put(rows.getInt(1), rows.getLong(2));
            }
        }
        return offsets;
    }

    @Override
    public void close() throws SQLException {
        connection.close();
    }
}
