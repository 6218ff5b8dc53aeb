using ActorCluster.Client;
using ActorCluster.Client.Schedules;
using ActorCluster.Hosting;
using ActorCluster.Schedules;
using Microsoft.Extensions.DependencyInjection;
using NodaTime;
using NodaTime.TimeZones;
using Xunit;

namespace ActorCluster.Tests.Schedules;

public sealed class TimeZoneNamesTests
{
    /// <summary>After an update of Noda Time, add the names that this test prints to time-zones.txt.</summary>
    [Fact]
    public void The_clients_list_has_exactly_the_names_of_the_nodes_library()
    {
        var names = DateTimeZoneProviders.Tzdb.Ids.Union(TzdbDateTimeZoneSource.Default.WindowsToTzdbIds.Keys).ToList();

        Assert.Empty(names.Except(TimeZoneNames.ReadBuiltIn()));
        Assert.Empty(TimeZoneNames.ReadBuiltIn().Except(names));
    }

    [Theory]
    [InlineData("US/Eastern", true)]
    [InlineData("Eastern Standard Time", true)]
    [InlineData("eastern standard time", false)]
    [InlineData("Europe/Berln", false)]
    [InlineData("utc", false)]
    [InlineData("posix/Europe/Berlin", false)]
    [InlineData("localtime", false)]
    [InlineData("Europe", false)]
    [InlineData("UTC+01", true)]
    [InlineData("UTC-00", true)]
    [InlineData("UTC+05:30", true)]
    [InlineData("UTC-17:59:59", true)]
    [InlineData("UTC+18:00", true)]
    [InlineData("UTC+18:01", false)]
    [InlineData("UTC+1", false)]
    [InlineData("UTC+0530", false)]
    [InlineData("UTC01", false)]
    public void A_host_takes_the_zones_that_a_node_takes(string zone, bool isKnown)
    {
        var definition = new ScheduleDefinition(ScheduleTarget.Event("nights")) { Cron = "0 3 * * *", TimeZone = zone };

        Assert.Equal(isKnown, Record.Exception(() => new ScheduleCalendar(new("0 3 * * *", zone))) is null);
        Assert.Equal(isKnown, Record.Exception(() => new ServiceCollection().AddSchedule("nightly", definition)) is null);
    }
}
