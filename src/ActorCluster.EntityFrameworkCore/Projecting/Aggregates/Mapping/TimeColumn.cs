using System.ComponentModel;
using System.Globalization;

namespace ActorCluster.EntityFrameworkCore.Projecting.Aggregates.Mapping;

/// <summary>
/// Writes and reads the text of a <see cref="DateTimeOffset"/> in an aggregate's table. A time in UTC is spelled as the provider spells a
/// <see cref="DateTime"/>, so that documents can also be read as UTC. It is public because compiled models call it.
/// </summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public static class TimeColumn
{
    private const string SqliteFormat = "yyyy-MM-dd HH:mm:ss.FFFFFFF";
    private const string PostgresFormat = "yyyy-MM-ddTHH:mm:ss.FFFFFFF";
    private const string Earliest = "-infinity";
    private const string Latest = "infinity";

    /// <summary>Returns <c>2027-03-01 09:00:00+01:00</c>, or <c>2027-03-01 08:00:00</c> for UTC.</summary>
    public static string WriteForSqlite(DateTimeOffset time) =>
        time.ToString(time.Offset == TimeSpan.Zero ? SqliteFormat : SqliteFormat + "zzz", CultureInfo.InvariantCulture);

    /// <summary>Returns <c>2027-03-01T09:00:00+01:00</c>, or <c>2027-03-01T08:00:00Z</c> for UTC.</summary>
    public static string WriteForPostgres(DateTimeOffset time)
    {
        // The provider sends these two as infinities, and a query must find them equal.
        if (time == DateTimeOffset.MinValue)
        {
            return Earliest;
        }

        if (time == DateTimeOffset.MaxValue)
        {
            return Latest;
        }

        return time.ToString(time.Offset == TimeSpan.Zero ? PostgresFormat + "'Z'" : PostgresFormat + "zzz", CultureInfo.InvariantCulture);
    }

    /// <summary>Reads either spelling. An empty text, with which a migration fills a new column, is the default time.</summary>
    public static DateTimeOffset Read(string text) => text switch
    {
        "" or Earliest => DateTimeOffset.MinValue,
        Latest => DateTimeOffset.MaxValue,
        _ => DateTimeOffset.Parse(text, CultureInfo.InvariantCulture, DateTimeStyles.AssumeUniversal),
    };
}
