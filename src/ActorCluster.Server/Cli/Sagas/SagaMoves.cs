using System.CommandLine;
using ActorCluster.Client;
using ActorCluster.Server.Terminal;
using static ActorCluster.Server.Cli.Events.EventOptions;
using static ActorCluster.Server.Cli.Sagas.SagaCommand;

namespace ActorCluster.Server.Cli.Sagas;

/// <summary><c>actorcluster saga retry|skip|cancel|signal|mend|delete</c>: what a person does to a saga.</summary>
internal static class SagaMoves
{
    public static Command Retry()
    {
        var undone = Text("--undone", "Go on without this step's compensation, because you have undone the step by hand");
        return new Command("retry", "Resumes a stuck saga, or makes the next attempt now") { Id, undone }
            .Moving((sagas, parsed) => sagas.RetryAsync(IdOf(parsed), parsed.GetValue(undone)));
    }

    public static Command Skip()
    {
        var step = new Argument<string>("step") { Description = "The current step, which you have done or compensated manually" };
        var result = Text("--result", "The step's output as JSON, for the steps after it");
        var action = new Option<bool>("--action") { Description = "Skip only the action: fail if the saga is compensating by now" };
        return new Command("skip", "Skips a step that was done manually") { Id, step, result, action }.Moving((sagas, parsed) =>
            sagas.SkipAsync(IdOf(parsed), parsed.GetValue(step)!, JsonOf(parsed.GetValue(result), "--result"), parsed.GetValue(action)));
    }

    public static Command Cancel()
    {
        var reason = Text("--reason", "Why, for its history");
        return new Command("cancel", "Compensates a running saga") { Id, reason }
            .Moving((sagas, parsed) => sagas.CancelAsync(IdOf(parsed), parsed.GetValue(reason)));
    }

    public static Command Signal()
    {
        var name = new Argument<string>("name") { Description = "The signal" };
        var data = new Argument<string?>("data") { Description = "The output of its step, JSON", DefaultValueFactory = _ => null };
        return new Command("signal", "Sends a signal to a waiting or later step") { Id, name, data }
            .Moving((sagas, parsed) => sagas.SignalAsync(IdOf(parsed), parsed.GetValue(name)!, JsonOf(parsed.GetValue(data), "the data")));
    }

    public static Command Mend()
    {
        var step = Text("--step", "The step whose call gets --url");
        var url = Text("--url", "The URL of its action; of its compensation if the saga is being undone");
        var input = Text("--input", "The whole new input, JSON");
        return new Command("mend", "Changes a URL or the input of one saga, and tries its failed steps again") { Id, step, url, input }
            .Moving((sagas, parsed) =>
                sagas.MendAsync(IdOf(parsed), parsed.GetValue(step), parsed.GetValue(url), JsonOf(parsed.GetValue(input), "--input")));
    }

    public static Command Delete() => new Command("delete", "Deletes a completed or compensated saga with its children") { Id }.Calling(
        (cluster, parsed) => cluster.Sagas.DeleteAsync(IdOf(parsed)),
        saga => Stdio.Out.WriteLine($"{SagaPrinter.Text(saga, "id")}  deleted"));

    private static Command Moving(this Command command, Func<SagasClient, ParseResult, Task> move) => command.Calling(
        (cluster, parsed) => move(new SagasClient(cluster.Calls), parsed),
        saga => Stdio.Out.WriteLine($"{SagaPrinter.Text(saga, "id")}  {SagaPrinter.Text(saga, "status")}"));
}
