using ActorCluster.Core.Events;
using Xunit;

namespace ActorCluster.Core.Tests.Events;

public sealed class GroupStartTests
{
    [Theory]
    [InlineData("2030-01-02T03:04:05Z")]
    [InlineData("2030-01-02 03:04:05")]
    [InlineData("2030-01-02 03:04:05 UTC")]
    [InlineData("2030-01-02 04:04:05+01")]
    [InlineData("2030-01-02 04:04:05 01:00")]
    [InlineData("2030-01-02T04:04:05 0100")]
    [InlineData("2030-01-02 04:04:05 +0100")]
    [InlineData("2030-01-02 04:04:05  0100")]
    [InlineData("2030-01-02T04:04:05+01:00[Europe/Paris]")]
    [InlineData("2030-01-02T04:04:05,000999999+01:00")]
    public void A_start_is_read_as_databases_and_programs_print_a_time(string text) =>
        Assert.Equal(StartAt.Time(new DateTimeOffset(2030, 1, 2, 3, 4, 5, TimeSpan.Zero)), StartAt.Parse(text));

    [Theory]
    [InlineData("01/02/2030")]
    [InlineData("03:04")]
    [InlineData("2030-02-30")]
    [InlineData("2030-13-01")]
    [InlineData("2030-01-02 03:04:05 CET")]
    public void A_doubtful_time_is_no_start(string text) => Assert.Null(StartAt.Parse(text));

    [Theory]
    [InlineData("first", "1 2 3 4 5")]
    [InlineData("2", "2 3 4 5")]
    [InlineData("1970-01-01T00:00:02.5Z", "3 4 5")]
    [InlineData("last", "4 5")]
    [InlineData("now", "5")]
    public void A_new_group_begins_where_it_is_told_to_and_a_later_start_does_not_move_it(string from, string offsets)
    {
        var start = StartAt.Parse(from)!.Value;
        GroupChange[] creations =
            [new ConfigureGroup("t", "g", new(), start), new ReceiveEvents("t", "g", "m", 1) { CreateAt = start }];
        foreach (var creation in creations)
        {
            var bus = new EventBus();
            for (bus.Now = 1000; bus.Now <= 4000; bus.Now += 1000)
            {
                bus.Publish("");
            }

            bus.Do(creation);
            bus.Do(new LeaveGroup("t", "g", "m"));
            bus.Publish("");
            bus.Do(new ConfigureGroup("t", "g", new(), StartAt.Now));

            Assert.Equal(offsets, string.Join(' ', bus.Take("m").Select(each => each.Event.Offset)));
        }
    }
}
