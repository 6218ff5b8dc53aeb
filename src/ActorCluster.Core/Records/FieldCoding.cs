namespace ActorCluster.Core.Records;

internal delegate T FieldReader<T>(ref CompactReader reader);

/// <summary>Optional values, lists and maps in the format of <see cref="CompactReader"/>.</summary>
internal static class FieldCoding
{
    /// <summary>Reads a value from the beginning of the bytes, and ignores any that follow it.</summary>
    public static T Decode<T>(ReadOnlyMemory<byte> bytes, FieldReader<T> read)
    {
        var reader = new CompactReader(bytes);
        return read(ref reader);
    }

    public static void Optional<T>(this RecordWriter writer, T? value, Action<RecordWriter, T> write)
        where T : class
    {
        writer.Flag(value is not null);
        if (value is not null)
        {
            write(writer, value);
        }
    }

    public static void OptionalText(this RecordWriter writer, string? value) => writer.Optional(value, WriteText);

    public static string? OptionalText(this ref CompactReader reader) => reader.Flag() ? reader.Text() : null;

    public static long? OptionalNumber(this ref CompactReader reader) => reader.Flag() ? reader.Number() : null;

    public static void OptionalNumber(this RecordWriter writer, long? value) => writer.Numbers(value is { } number ? [1, number] : [0]);

    public static void List<T>(this RecordWriter writer, IReadOnlyCollection<T> items, Action<RecordWriter, T> write)
    {
        writer.Number(items.Count);
        foreach (var item in items)
        {
            write(writer, item);
        }
    }

    public static void List<T>(this ref CompactWriter writer, IReadOnlyList<T> items, CompactWriter.Pass<T> write)
    {
        writer.Number(items.Count);
        for (var i = 0; i < items.Count; i++)
        {
            write(ref writer, items[i]);
        }
    }

    public static T[] List<T>(this ref CompactReader reader, FieldReader<T> read)
    {
        var count = reader.Count();
        T[] items = count == 0 ? [] : new T[count];
        for (var i = 0; i < items.Length; i++)
        {
            items[i] = read(ref reader);
        }

        return items;
    }

    public static void Texts(this RecordWriter writer, IReadOnlyCollection<string> texts) => writer.List(texts, WriteText);

    public static string[] Texts(this ref CompactReader reader) => reader.List(static (ref from) => from.Text());

    public static long[] NumberList(this ref CompactReader reader) => reader.List(static (ref from) => from.Number());

    public static void Map(this RecordWriter writer, IReadOnlyDictionary<string, string> map) =>
        writer.Texts([.. map.OrderBy(pair => pair.Key, StringComparer.Ordinal).SelectMany(pair => new[] { pair.Key, pair.Value })]);

    public static Dictionary<string, string> Map(this ref CompactReader reader)
    {
        var (texts, map) = (reader.Texts(), new Dictionary<string, string>());
        for (var i = 1; i < texts.Length; i += 2)
        {
            map[texts[i - 1]] = texts[i];
        }

        return map;
    }

    /// <summary>Reads one byte as an enum whose underlying type is a byte.</summary>
    public static T Choice<T>(this ref CompactReader reader)
        where T : struct, Enum
    {
        var value = System.Runtime.CompilerServices.Unsafe.BitCast<byte, T>(reader.Octet());
        return Enum.IsDefined(value) ? value : throw new FormatException($"{typeof(T).Name} has no value {value}");
    }

    private static void WriteText(RecordWriter writer, string text) => writer.Text(text);
}
