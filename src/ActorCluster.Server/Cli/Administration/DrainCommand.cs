using System.CommandLine;
using ActorCluster.Client.Administration;
using ActorCluster.Server.Terminal;

namespace ActorCluster.Server.Cli.Administration;

/// <summary><c>actorcluster member drain</c>.</summary>
internal static class DrainCommand
{
    private static readonly TimeSpan LookAgain = TimeSpan.FromMilliseconds(500);

    public static Command Create()
    {
        var name = new Argument<string>("name") { Description = "The member that gives up its spaces" };
        var cancel = new Option<bool>("--cancel") { Description = "Let it hold spaces again" };
        var noWait = new Option<bool>("--no-wait") { Description = "Return at once; the moves go on in any case" };
        var command = new Command("drain", "Moves a member's spaces to the others, so that it can be removed") { name, cancel, noWait };
        return command.Printing(async (client, parsed, cancellation) =>
        {
            var (member, spaces) = (parsed.GetValue(name)!, new SpacesClient(client.WithRetries()));
            if (parsed.GetValue(cancel))
            {
                await spaces.CancelDrainAsync(member, cancellation);
                return Printout.Done($"{member} holds spaces again");
            }

            await spaces.DrainAsync(member, cancellation);
            await (parsed.GetValue(noWait) ? Task.CompletedTask : WaitAsync(spaces, member, cancellation));
            return Printout.Done(parsed.GetValue(noWait) ? $"{member} is draining" : $"{member} holds no space, and can be removed");
        });
    }

    private static async Task WaitAsync(SpacesClient spaces, string member, CancellationToken cancellation)
    {
        for (var shown = ""; (await spaces.ListAsync(cancellation)).Where(space => space.Nodes.Contains(member)).ToList() is [_, ..] held;)
        {
            var active = held.Where(space => space.State is not (SpaceState.Awake or SpaceState.Asleep))
                .Select(space => $"; {space.Name} is {space.State.ToString().ToLowerInvariant()}");
            if ($"{member} still holds {held.Count} of the spaces{string.Concat(active)}" is var progress && progress != shown)
            {
                await Stdio.Error.WriteLineAsync(shown = progress);
            }

            await Task.Delay(LookAgain, cancellation);
        }
    }
}
