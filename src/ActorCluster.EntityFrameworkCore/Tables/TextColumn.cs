using System.Text;
using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.Metadata;

namespace ActorCluster.EntityFrameworkCore.Tables;

/// <summary>
/// A string column of this package, as the application's conventions have shaped it. Overriding those conventions would change the model,
/// and EF Core's <c>Migrate</c> refuses a model that differs from the last migration.
/// </summary>
internal readonly struct TextColumn(IProperty column)
{
    private int MaxLength => (column.GetMaxLength() ?? column.GetRelationalTypeMapping().Size) is > 0 and var max ? max : int.MaxValue;

    public static TextColumn Of<T>(DbContext db, string name) => new(db.TypeOf<T>().GetProperty(name));

    /// <summary>Whether the column accepts the value and returns it unchanged.</summary>
    public bool Keeps(string? value) => value is null
        ? column.IsNullable
        : StoredLengthOf(value) <= MaxLength && AsRead(value) == value && column.IsFixedLength() != true
            && (column.IsUnicode() != false || Ascii.IsValid(value));

    /// <summary>The value after a trip through the application's value converter.</summary>
    public string? AsRead(string value) => column.GetTypeMapping().Converter is { } converter
        ? (string?)converter.ConvertFromProvider(converter.ConvertToProvider(value))
        : value;

    /// <summary>As much of the text's beginning as fits.</summary>
    public string Shorten(string text)
    {
        while (text.Length > 0 && StoredLengthOf(text) > MaxLength)
        {
            text = text[..Math.Min(text.Length - 1, MaxLength)];
            text = text.Length > 0 && char.IsHighSurrogate(text[^1]) ? text[..^1] : text;
        }

        return text;
    }

    private int StoredLengthOf(string value) => (column.GetTypeMapping().Converter?.ConvertToProvider(value) ?? value) switch
    {
        string text => text.Length,
        byte[] bytes => bytes.Length,
        _ => 0,
    };
}
