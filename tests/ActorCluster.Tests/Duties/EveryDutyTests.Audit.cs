using System.IO.Enumeration;
using ActorCluster.Core.Audit;
using ActorCluster.Routing;
using Xunit;
using static ActorCluster.Tests.Duties.RouteNode;

namespace ActorCluster.Tests.Duties;

public sealed partial class EveryDutyTests
{
    [Fact]
    public void Every_operation_has_its_description_for_the_audit_trail()
    {
        foreach (var (kind, _, operation) in OperationCase.All.Select(Parsed))
        {
            var described = Admitted.Operations.Describe(kind, operation);
            ExpectChanges(AuditCases.OfOperations, operation.GetType().Name, described is null ? [] : [described]);
        }

        AssertNoMistakes();
    }

    [Fact]
    public async Task Every_route_leaves_exactly_its_audit_records()
    {
        await using var served = await StartAsync();
        await served.PrepareAsync(null);
        var replica = served.ReplicaOf(null);
        var seen = (await replica.AuditAsync()).ToHashSet();
        foreach (var sample in RouteCase.All)
        {
            var route = RouteOf(sample);
            var reply = await ExpectAnswerAsync(served, sample, space: null);
            var endsLater = route.Audit.IsBesideLog || (reply.Status != 0 && route.Audit.Action is not null);
            await Eventually.HoldsAsync($"{sample.Way} has its outcome", async () =>
                !endsLater || (await replica.AuditAsync()).Except(seen).Any(record => record.Outcome != AuditOutcome.Unknown));

            // The record of a change in the log is stored before the response.
            var records = endsLater || route.Audit == Audited.No ? await replica.AuditAsync() : await replica.StoredAuditAsync();
            records = records.FindAll(record => record.Outcome != AuditOutcome.Unknown && seen.Add(record));
            ExpectChanges(AuditCases.OfRoutes, sample.Name, records.Select(record => record.Change));
            foreach (var record in records)
            {
                var user = record.Change.Action switch { "login" => "u", "auth.enable" => AuditCaller.Anonymous, _ => Root };
                var caller = new AuditCaller(user, "127.0.0.1", route is GrpcRoute ? "grpc" : "http");
                var outcome = sample.Status == 0 ? AuditOutcome.Succeeded : AuditOutcome.Failed;
                Expect(record.Caller == caller && record.Outcome == outcome, sample, $"{outcome} by {caller}", record);
            }
        }

        AssertNoMistakes();
    }

    [Fact]
    public async Task Every_denial_leaves_one_audit_record_with_the_action_of_its_route()
    {
        await using var served = await StartAsync("audit.max-per-minute = 1000");
        HashSet<AuditRecord> seen = [];
        foreach (var sample in RouteCase.All.Where(sample => sample.Needs is not ("anyone" or "any user")))
        {
            await served.Calls.SendAsync(sample, "eve", space: null);
            var denials = (await served.ReplicaOf(null).AuditAsync()).Where(each => each.Outcome == AuditOutcome.Denied).Where(seen.Add);
            var found = string.Join("; ", denials.Select(each => $"{each.Caller.User} {each.Change.Action}"));
            var listed = AuditCases.OfRoutes[sample.Name].Concat(AuditCases.OfIdleRoutes[sample.Name]).SingleOrDefault("access");
            var action = RouteOf(sample).Audit == Audited.ByOperations ? "access" : listed.Split("; ")[^1].Split(' ')[0];
            Expect(found == $"eve {action}", sample, $"eve {action}", found);
        }

        AssertNoMistakes();
    }

    [Fact]
    public async Task Every_API_of_Kafka_leaves_exactly_its_audit_records_in_its_space()
    {
        await using var served = await StartAsync();
        await SendToNamedSpaceAsync(served, Root);
        using var calls = await ConnectAsync(served, [.. KafkaCase.LoginOf(Root), .. KafkaCase.Preparation]);
        var caller = new AuditCaller(Root, "127.0.0.1", "kafka");
        var seen = (await served.ReplicaOf(Named).AuditAsync()).ToHashSet();
        foreach (var sample in KafkaCase.All)
        {
            await calls.SendAsync(sample);
            var records = (await served.ReplicaOf(Named).StoredAuditAsync()).FindAll(seen.Add);
            ExpectChanges(AuditCases.OfKafka, $"{sample.Key}", records.Select(record => record.Change));
        }

        AssertNoMistakes();
        Assert.All(seen, record => Assert.Equal((caller, AuditOutcome.Succeeded), (record.Caller, record.Outcome)));
        Assert.Equal("login", Assert.Single(await served.ReplicaOf(null).AuditAsync(), record => record.Caller == caller).Change.Action);
    }

    private static Route RouteOf(RouteCase sample) => Routes.All.Single(route => route.Name == sample.Name);

    private void ExpectChanges(ILookup<string, string> cases, string name, IEnumerable<AuditedChange> changes)
    {
        var expected = cases[name].SingleOrDefault("no record");
        var found = string.Join("; ", changes.Select(change => change.Text()).DefaultIfEmpty("no record"));
        Expect(FileSystemName.MatchesSimpleExpression(expected, found, ignoreCase: false), name, expected, found);
    }
}
