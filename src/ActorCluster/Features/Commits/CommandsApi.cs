using System.Text;
using System.Text.Json;
using ActorCluster.ActorStores;
using ActorCluster.Events;
using ActorCluster.Grpc;
using ActorCluster.Http;
using ActorCluster.Machine.Wire;
using ActorCluster.Sagas;
using ActorCluster.Settings;
using Google.Protobuf;
using Microsoft.AspNetCore.Http;

namespace ActorCluster.Commits;

/// <summary><c>POST /v1/commands</c>: several operations, on any features, as one entry of the log: all of them happen, or none.</summary>
internal sealed class CommandsApi(SagaService sagas, GroupCalls groups, ActorCalls actors, EventSettings events, MemorySettings memory)
{
    private static readonly JsonParser Parser = new(JsonParser.Settings.Default);
    private static readonly JsonFormatter Formatter = new(JsonFormatter.Settings.Default);

    /// <summary>The body is a Command of machine.proto in protobuf's JSON form: {"operations": [{"put": {"key": base64, …}}, {"publish": …}]}.</summary>
    public async Task ExecuteAsync(HttpContext context)
    {
        var command = Parse(await JsonBodies.TextAsync(context));
        if (command.Operations.Count == 0) throw new BadRequestException("\"operations\" must have at least one operation");
        if (command.Operations.IndexOf(new Operation()) is >= 0 and var empty)
        {
            throw new BadRequestException($"operations[{empty}] is empty: give it a field such as \"put\" or \"publish\"");
        }

        CommandCost.Check(command, memory.AnswerBytes);
        foreach (var operation in command.Operations)
        {
            // Before the log: applying an entry must not depend on a node's settings.
            var most = events.MaxFetchEvents;
            operation.Fetch?.MaxEvents = Math.Min(operation.Fetch.MaxEvents, most);
            operation.TopicChange?.Receive?.MaxEvents = Math.Min(operation.TopicChange.Receive.MaxEvents, most);
            if (operation.Actors is { } changes)
            {
                actors.Limit(changes);
            }

            if (operation.TopicChange is { ConfigureGroup.Webhook: not null } change
                && groups.Check(Events.TopicChangeTranslation.ToCore(change)) is { } rejection)
            {
                throw new BadRequestException(rejection.Message);
            }
        }

        var answer = command.Operations is [{ Actors: { } ofActors }]
            ? await actors.SubmitAsync(ofActors, context.RequestAborted)
            : await sagas.ExecuteAsync(command.Operations, context.RequestAborted);
        if (answer.Failure is { } failure)
        {
            await HttpReplies.FailAsync(context, failure);
            return;
        }

        var bytes = answer.Results.Sum(result =>
            AnswerLimit.SizeOf(result.Put) + AnswerLimit.SizeOf(result.DeleteRange) + AnswerLimit.SizeOf(result.Txn));
        if (AnswerLimit.Problem(bytes, memory.JsonBytes) is { } problem)
        {
            var text = $"the command was applied, but {problem}";
            await HttpReplies.FailAsync(context, StatusCodes.Status500InternalServerError, "internal", text);
            return;
        }

        context.Response.ContentType = "application/json; charset=utf-8";
        await context.Response.WriteAsync(Formatter.Format(answer), context.RequestAborted);
    }

    internal static Command Parse(string json)
    {
        try
        {
            return Parser.Parse<Command>(json);
        }
        catch (Exception e) when (e is InvalidProtocolBufferException or InvalidJsonException)
        {
            var bytes = Encoding.UTF8.GetBytes(json);
            if (JsonText.ProblemIn(bytes) is { } problem)
            {
                throw new BadRequestException($"the body is not JSON: {problem}");
            }

            var body = JsonElement.Parse(JsonText.EscapeHalves(bytes).Span);
            throw new BadRequestException($"the body is not a command: {WrongFields.Describe(body, Command.Descriptor) ?? e.Message}");
        }
    }
}
