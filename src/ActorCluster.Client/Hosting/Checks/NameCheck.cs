using ActorCluster.Client.Hosting.Contracts;
using ActorCluster.Client.Hosting.Services;
using ActorCluster.Client.Messages;
using ActorCluster.Client.Values;
using ActorCluster.Client.Wire;

namespace ActorCluster.Client.Hosting.Checks;

/// <summary>Compares the names that a named service's build serves with their owners in one space.</summary>
internal sealed class NameCheck(CheckRun run, ServiceIdentity service)
{
    public const string Subject = "names";

    public async Task RunAsync()
    {
        var list = await run.Cluster.Calls.FindAsync(ServiceList.Path, run.Cancellation).ConfigureAwait(false);
        List<(string Owner, ServedName Name)> owned =
        [
            .. from each in list?.Read<ServiceList>().Services ?? []
               from name in ServedName.AllIn(each.Names)
               select (each.Name, name),
        ];
        var space = run.Space ?? run.Cluster.Calls.OwnSpace ?? SpaceScope.Default;
        var served = run.Build.Names.Where(name => name.Spaces?.Matches(space) ?? run.Space is null).ToList();
        CompareOwners(served, owned);

        var others = owned.FindAll(each => !service.Lineage.Contains(each.Owner)).ConvertAll(each => each.Name);
        var groups = owned.Select(each => each.Name).Where(name => name.Kind == ServedName.Group).Distinct();
        foreach (var group in groups.Where(name => !served.Exists(name.Is) && !others.Exists(name.Is)))
        {
            await NoteLeftBehindAsync(group).ConfigureAwait(false);
        }
    }

    private void CompareOwners(List<ServedName> served, List<(string Owner, ServedName Name)> owned)
    {
        var own = owned.FindAll(each => each.Owner == service.Name).ConvertAll(each => each.Name);
        var foreign = owned.Where(each => served.Exists(each.Name.Is) && !own.Exists(each.Name.Is));
        foreach (var names in foreign.GroupBy(each => each.Owner, each => each.Name))
        {
            Tally agreed = new();
            Tally refused = new();
            foreach (var name in names)
            {
                var isAgreed = service.Options.Agreements.Exists(each => each.Service == names.Key && name.IsCoveredBy(each));
                (isAgreed ? agreed : refused).Add($"{name}");
            }

            run.Add(Subject, CheckOutcome.Note, agreed, $"names of service '{names.Key}' would be shared or taken over");
            var advice = $"If you have renamed the service, declare service.TakeOver(from: \"{names.Key}\")";
            run.Add(Subject, CheckOutcome.Break, refused, $"names belong to service '{names.Key}', so this one cannot start. {advice}");
        }
    }

    /// <summary>A service still owns a group whose end it has declared, but its contract no longer has that.</summary>
    private async Task NoteLeftBehindAsync(ServedName group)
    {
        if (run.Build.History?.Last.Names.Contains($"{group}") == false)
        {
            return;
        }

        if (await run.Cluster.Topics.GetGroupAsync(group.Topic!, group.Name, run.Cancellation).ConfigureAwait(false) is { } left)
        {
            var (outcome, advice) = run.Build.Judge(group.Farewell);
            var message = $"the group would be left without a consumer, with {CheckRun.Number(left.Lag)} waiting events{advice}";
            run.Add($"{group.Name} of {group.Topic}", outcome, message, left.Lag);
        }
    }
}
