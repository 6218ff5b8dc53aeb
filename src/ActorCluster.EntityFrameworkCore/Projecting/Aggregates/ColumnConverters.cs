using ActorCluster.Client.Values.Serialization;
using Microsoft.EntityFrameworkCore.Storage.ValueConversion;

namespace ActorCluster.EntityFrameworkCore.Projecting.Aggregates;

/// <summary>Converts the members of an aggregate that not every database can store as they are.</summary>
internal static class ColumnConverters
{
    private static readonly Dictionary<Type, ValueConverter> Times = new()
    {
        [typeof(DateTime)] = new ValueConverter<DateTime, DateTime>(time => InUtc(time), stored => InUtc(stored)),
        [typeof(DateTimeOffset)] = new ValueConverter<DateTimeOffset, DateTime>(time => time.UtcDateTime, stored => new(InUtc(stored))),
    };

    /// <summary>PostgreSQL's provider accepts only UTC, and SQLite's cannot compare a DateTimeOffset. Null for other types.</summary>
    public static ValueConverter? ForTime(Type type) => Times.GetValueOrDefault(Nullable.GetUnderlyingType(type) ?? type);

    public static ValueConverter ToJson(Type type) => (ValueConverter)Activator.CreateInstance(typeof(JsonText<>).MakeGenericType(type))!;

    private static DateTime InUtc(DateTime time) =>
        time.Kind == DateTimeKind.Local ? time.ToUniversalTime() : DateTime.SpecifyKind(time, DateTimeKind.Utc);

    /// <summary>Lets the serializer verify that a value comes back as its member's declared type.</summary>
    private sealed record Member<T>(T Value);

    private sealed class JsonText<T>() : ValueConverter<T, string>(
        value => ValueSerializer.Default.WriteReadable(new Member<T>(value)).ToString(),
        json => ValueSerializer.Default.Read<Member<T>>(json)!.Value);
}
