using System.CommandLine;
using ActorCluster.Client.Administration;
using ActorCluster.Client.Wire;
using ActorCluster.Kv.Wire;
using ActorCluster.Server.Terminal;
using static ActorCluster.Kv.Wire.AlarmRequest.Types;

namespace ActorCluster.Server.Cli.Administration;

/// <summary><c>actorcluster alarm list|disarm</c>.</summary>
internal static class AlarmCommand
{
    public static Command Create() => new("alarm", "Shows and disarms the alarms CORRUPT and NOSPACE, which refuse puts")
    {
        new Command("list", "Shows the alarms of all spaces, or of the one in --space").Printing(ListAsync),
        new Command("disarm", "Disarms the alarms of all spaces, or of the one in --space. First repair a corrupt member")
            .Printing(DisarmAsync),
    };

    private static async Task<Printout> ListAsync(ClusterCalls client, ParseResult parsed, CancellationToken cancellation)
    {
        var (alarms, exitCode) = await InEverySpaceAsync(client, space => RaisedAsync(space, cancellation), cancellation);
        return new Printout(new { alarms }, () => Print(alarms, "no alarm is raised")) { ExitCode = exitCode };
    }

    private static async Task<Printout> DisarmAsync(ClusterCalls client, ParseResult parsed, CancellationToken cancellation)
    {
        var staying = 0;
        var (disarmed, exitCode) = await InEverySpaceAsync(client, DisarmInAsync, cancellation);
        if (staying > 0)
        {
            Stdio.Error.WriteLine("error: an alarm stays raised. NOSPACE of keys.quota-bytes ends when you delete keys and compact");
        }

        return new Printout(new { disarmed }, () => Print(disarmed, "no alarm was disarmed"))
        {
            ExitCode = staying > 0 ? ExitCodes.Failed : exitCode,
        };

        async Task<AlarmMember[]> DisarmInAsync(ClusterCalls space)
        {
            var raised = await RaisedAsync(space, cancellation);
            foreach (var alarm in raised)
            {
                var request = new AlarmRequest { Action = AlarmAction.Deactivate, MemberID = alarm.MemberID, Alarm = alarm.Alarm };
                await CallAsync(space, request, cancellation);
            }

            var left = raised is [] ? [] : await RaisedAsync(space, cancellation);
            Interlocked.Add(ref staying, left.Length);
            return [.. raised.Except(left)];
        }
    }

    private static async Task<(Row[] Rows, int ExitCode)> InEverySpaceAsync(
        ClusterCalls client, Func<ClusterCalls, Task<AlarmMember[]>> call, CancellationToken cancellation)
    {
        var all = await EverySpace.CallAsync(client, call, cancellation);
        var members = await new MembersClient(client).KnownAsync(cancellation);
        var rows =
            from each in all.Results
            from alarm in each.Result
            let id = $"{alarm.MemberID:x}"
            let name = all.Listed.FirstOrDefault(space => space.Name == each.Space) is { } listed
                ? listed.Replicas.FirstOrDefault(replica => replica.MemberId == id)?.Node
                : members.FirstOrDefault(member => member.Id == alarm.MemberID)?.Name
            select new Row(each.Space, alarm.Alarm.ToString().ToUpperInvariant(), name, id);
        return ([.. rows], all.ExitCode);
    }

    private static async Task<AlarmMember[]> RaisedAsync(ClusterCalls space, CancellationToken cancellation) =>
        [.. (await CallAsync(space, new() { Action = AlarmAction.Get }, cancellation)).Alarms];

    private static Task<AlarmResponse> CallAsync(ClusterCalls space, AlarmRequest request, CancellationToken cancellation) =>
        space.CallAsync("/etcdserverpb.Maintenance/Alarm", request, AlarmResponse.Parser, Repetition.Idempotent, cancellation);

    private static void Print(Row[] rows, string ifNone)
    {
        if (rows is [])
        {
            Stdio.Out.WriteLine(ifNone);
            return;
        }

        Tables.Print(["space", "alarm", "member", "id"], rows, row => [row.Space, row.Alarm, row.Member ?? "-", row.MemberId]);
    }

    /// <summary>The member is null if none has the ID, as after its repair.</summary>
    private sealed record Row(string Space, string Alarm, string? Member, string MemberId);
}
