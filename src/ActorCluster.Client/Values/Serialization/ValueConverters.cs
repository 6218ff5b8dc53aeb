using System.Collections.Concurrent;
using System.Collections.Immutable;
using System.Collections.ObjectModel;
using System.Globalization;
using System.Numerics;
using System.Text.Json;
using System.Text.Json.Serialization;
using System.Text.Json.Serialization.Metadata;

namespace ActorCluster.Client.Values.Serialization;

/// <summary>Converters for the framework's types that System.Text.Json does not read back. The application's take precedence.</summary>
internal sealed class ValueConverters : JsonConverterFactory
{
    /// <summary>Collections that are made from another collection, with the type of that one.</summary>
    private static readonly Dictionary<Type, Type> s_sources = new()
    {
        [typeof(ReadOnlyCollection<>)] = typeof(List<>),
        [typeof(ReadOnlyObservableCollection<>)] = typeof(ObservableCollection<>),
        [typeof(ReadOnlyDictionary<,>)] = typeof(Dictionary<,>),
        [typeof(IReadOnlySet<>)] = typeof(HashSet<>),
        [typeof(ConcurrentBag<>)] = typeof(List<>),
        [typeof(ImmutableStack<>)] = typeof(List<>),
        [typeof(IImmutableStack<>)] = typeof(List<>),
    };

    public static bool Made(JsonConverter converter) => converter.GetType().DeclaringType == typeof(ValueConverters);

    /// <summary>The type of a collection's items or a dictionary's values; null for other types.</summary>
    public static Type? ElementOf(JsonTypeInfo contract) =>
        Made(contract.Converter) && !contract.Type.IsEnum ? contract.Type.GenericTypeArguments.LastOrDefault() : contract.ElementType;

    public override bool CanConvert(Type typeToConvert) => typeToConvert.IsEnum
        ? !typeToConvert.IsDefined(typeof(JsonConverterAttribute), inherit: false)
        : typeToConvert == typeof(BigInteger)
            || (typeToConvert.IsGenericType && s_sources.ContainsKey(typeToConvert.GetGenericTypeDefinition()));

    public override JsonConverter CreateConverter(Type typeToConvert, JsonSerializerOptions options)
    {
        if (typeToConvert == typeof(BigInteger))
        {
            return new BigIntegerConverter();
        }

        if (typeToConvert.IsEnum)
        {
            return (JsonConverter)Activator.CreateInstance(typeof(EnumConverter<>).MakeGenericType(typeToConvert), options)!;
        }

        var arguments = typeToConvert.GenericTypeArguments;
        var source = s_sources[typeToConvert.GetGenericTypeDefinition()].MakeGenericType(arguments);
        var view = (arguments.Length == 1 ? typeof(IEnumerable<>) : typeof(IReadOnlyDictionary<,>)).MakeGenericType(arguments);
        var converter = typeof(CollectionConverter<,>).MakeGenericType(typeToConvert, arguments[^1]);
        return (JsonConverter)Activator.CreateInstance(converter, source, view)!;
    }

    /// <summary>Reads names and numbers. Writes numbers, because stored data, queries and earlier releases expect them.</summary>
    private sealed class EnumConverter<T>(JsonSerializerOptions owner) : JsonConverter<T>
        where T : struct, Enum
    {
        private readonly JsonConverter<T> _names = (JsonConverter<T>)new JsonStringEnumConverter().CreateConverter(typeof(T), owner);
        private readonly JsonConverter<T> _numbers = JsonMetadataServices.GetEnumConverter<T>(owner);

        public override T Read(ref Utf8JsonReader reader, Type typeToConvert, JsonSerializerOptions options) =>
            _names.Read(ref reader, typeToConvert, options);

        public override void Write(Utf8JsonWriter writer, T value, JsonSerializerOptions options) => _numbers.Write(writer, value, options);

        public override T ReadAsPropertyName(ref Utf8JsonReader reader, Type typeToConvert, JsonSerializerOptions options) =>
            _names.ReadAsPropertyName(ref reader, typeToConvert, options);

        public override void WriteAsPropertyName(Utf8JsonWriter writer, T value, JsonSerializerOptions options) =>
            _numbers.WriteAsPropertyName(writer, value, options);
    }

    private sealed class BigIntegerConverter : JsonConverter<BigInteger>
    {
        public override BigInteger Read(ref Utf8JsonReader reader, Type typeToConvert, JsonSerializerOptions options) =>
            Parse(JsonElement.ParseValue(ref reader).ToString());

        public override void Write(Utf8JsonWriter writer, BigInteger value, JsonSerializerOptions options) =>
            writer.WriteRawValue(value.ToString(CultureInfo.InvariantCulture));

        public override BigInteger ReadAsPropertyName(ref Utf8JsonReader reader, Type typeToConvert, JsonSerializerOptions options) =>
            Parse(reader.GetString());

        public override void WriteAsPropertyName(Utf8JsonWriter writer, BigInteger value, JsonSerializerOptions options) =>
            writer.WritePropertyName(value.ToString(CultureInfo.InvariantCulture));

        // The serializer gives an exception without a message one that names the member.
        private static BigInteger Parse(string? text) =>
            BigInteger.TryParse(text, CultureInfo.InvariantCulture, out var number) ? number : throw new JsonException();
    }

    private sealed class CollectionConverter<T, TItem>(Type source, Type view) : JsonConverter<T>
    {
        public override T Read(ref Utf8JsonReader reader, Type typeToConvert, JsonSerializerOptions options)
        {
            try
            {
                var items = JsonSerializer.Deserialize(ref reader, source, options)!;
                return (T)(items is T ? items
                    : typeof(T).IsAssignableTo(typeof(IImmutableStack<TItem>))
                        ? ImmutableStack.CreateRange(((IEnumerable<TItem>)items).Reverse())
                    : Activator.CreateInstance(typeof(T), items)!);
            }
            catch (JsonException cause)
            {
                // The path of the inner exception begins at the collection. The new one gets the path to it.
                throw new JsonException(null, cause);
            }
        }

        // The converter is called directly, so that a cycle does not nest a thousand exception handlers.
        public override void Write(Utf8JsonWriter writer, T value, JsonSerializerOptions options)
        {
            if (options.GetConverter(view) is JsonConverter<IEnumerable<TItem>> items)
            {
                items.Write(writer, (IEnumerable<TItem>)value!, options);
            }
            else
            {
                JsonSerializer.Serialize(writer, value, view, options);
            }
        }
    }
}
