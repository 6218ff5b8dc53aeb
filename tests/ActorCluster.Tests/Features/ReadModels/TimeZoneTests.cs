using ActorCluster.ReadModels;
using Xunit;

namespace ActorCluster.Tests.ReadModels;

/// <summary>Runs alone, because it changes the zone of the whole process.</summary>
[Collection(nameof(TimeZoneTests))]
[CollectionDefinition(nameof(TimeZoneTests), DisableParallelization = true)]
public sealed class TimeZoneTests : IDisposable
{
    private readonly string? _before = Environment.GetEnvironmentVariable("TZ");

    public TimeZoneTests() => MoveTo("Asia/Tokyo");

    public void Dispose() => MoveTo(_before);

    [TheoryNeeding("unix")] // Windows ignores TZ.
    [InlineData("2030-01-31 12:00:00", "2030-01-31T12:00:00.0000000+00:00")]
    [InlineData("2030-01-31", "2030-01-31T00:00:00.0000000+00:00")]
    [InlineData("2030-01-31 12:00:00-02", "2030-01-31T12:00:00.0000000-02:00")]
    public void A_time_of_SQL_without_an_offset_is_in_UTC(string text, string expected) =>
        Assert.Equal(expected, $"{Assert.Single(new QueryTable(["at"], [[text]], IsTruncated: false).As<Row>()).At:O}");

    private static void MoveTo(string? zone)
    {
        Environment.SetEnvironmentVariable("TZ", zone);
        TimeZoneInfo.ClearCachedData();
    }

    private sealed record Row(DateTimeOffset At);
}
