import java.io.File;
import java.math.BigDecimal;
import java.time.*;
import java.util.*;
import org.apache.avro.Conversions;
import org.apache.avro.Schema;
import org.apache.avro.data.TimeConversions;
import org.apache.avro.file.DataFileWriter;
import org.apache.avro.io.DatumWriter;
import org.apache.avro.reflect.*;
import org.apache.avro.specific.SpecificDatumWriter;
import shop.*;

/** Writes generated and reflected classes, with one record in each block. See generate.py. */
public class Models {
  static class Address {
    String city = "Plze\u0148";
  }

  static class Parcel {
    byte small = -128;
    short medium = 32767;
    char letter = 'q';
    double weight = 0.1;
    byte[] label = {0, -1};
    int[] sizes = {1, -2};
    BigDecimal price = new BigDecimal("1.50");
    UUID id = new UUID(1, -1);
    DayOfWeek weekday = DayOfWeek.MONDAY;
    Instant sent = Instant.parse("1969-12-31T23:59:59.999999Z");
    Map<Integer, String> stops = new HashMap<>(Map.of(7, "Brno"));
    @Nullable Address address;
    @AvroSchema("[\"string\",\"null\"]") @AvroDefault("\"none\"") String note;
  }

  static <T> void write(String name, Schema schema, DatumWriter<T> writer, List<T> records)
      throws Exception {
    try (var file = new DataFileWriter<>(writer).create(schema, new File(name + ".avro"))) {
      for (T record : records) {
        file.append(record);
        file.sync();
      }
    }
  }

  public static void main(String[] arguments) throws Exception {
    var at = Instant.parse("2026-07-01T12:00:00.123456Z");
    var wall = LocalDateTime.ofInstant(at, ZoneOffset.UTC);
    var order = Order.newBuilder().setId(new UUID(-1, 1)).setTotal(new BigDecimal("-19.90"))
        .setDay(wall.toLocalDate()).setSlot(wall.toLocalTime()).setCreated(at).setPromised(wall)
        .setPaid(at).setScanned(at).setWall(wall).setDigest(new Digest(new byte[] {0, 1, -1, 92}))
        .setCategory(new Category("tea", new Category("drinks", null)));
    var first = order.build();
    var second = order.setCurrency(null).setPayment(new Voucher("007")).setState(State.PAID)
        .setAttributes(new TreeMap<>(Map.of("a", Long.MIN_VALUE, "b", "1")))
        .setWeights(List.of(0.1f)).build();
    write("specific", Order.SCHEMA$, new SpecificDatumWriter<>(Order.class), List.of(first, second));

    var model = new ReflectData();
    model.addLogicalTypeConversion(new TimeConversions.TimestampMicrosConversion());
    model.addLogicalTypeConversion(new Conversions.UUIDConversion());
    var schema = model.getSchema(Parcel.class);
    var full = new Parcel();
    full.address = new Address();
    write("reflect", schema, new ReflectDatumWriter<>(schema, model), List.of(full, new Parcel()));
  }
}
