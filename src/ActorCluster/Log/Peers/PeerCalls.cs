using System.Text.Json;
using System.Text.Json.Nodes;
using ActorCluster.Core;
using ActorCluster.Replication.Peers;
using Akka.Actor;
using Akka.Event;

namespace ActorCluster.Peers;

/// <summary>Sends a replica's questions to other members, and passes theirs to the handlers that its features have added.</summary>
internal sealed class PeerCalls(ReplicaGroup group, PeerDirectory directory, LogScope scope) : IPeerCalls
{
    private const string Cluster = "Cluster";
    private const string From = "From";
    private const string Addressee = "Member";

    private readonly List<Handler> _handlers = [];

    public NodeId Self => group.Self;

    public IEnumerable<NodeId> Others => group.Members.Members.Select(member => member.Name).Where(name => name != Self);

    /// <summary>Lets a starting feature answer a question. The asking member gets the message of the handler's exception.</summary>
    public void Answer<TRequest, TResponse>(Question<TRequest, TResponse> question, Func<TRequest, Asker, Task<TResponse?>> handler)
        where TResponse : class
    {
        if (_handlers.Exists(other => other.IsFor(question)))
        {
            throw new InvalidOperationException($"{question} has two handlers");
        }

        _handlers.Add(new(question, handler, async (message, asker) => await handler(message.Deserialize<TRequest>()!, asker) switch
        {
            null => [],
            byte[] bytes => bytes,
            var response => JsonSerializer.SerializeToUtf8Bytes(response),
        }));
    }

    /// <summary>The same for a handler that does not wait.</summary>
    public void Answer<TRequest, TResponse>(Question<TRequest, TResponse> question, Func<TRequest, TResponse?> handler)
        where TResponse : class => Answer(question, (request, _) => Task.FromResult(handler(request)));

    /// <summary>Begins to answer. The replica calls this last, so a handler may use every feature and the log.</summary>
    public void Open()
    {
        foreach (var address in Addresses().Where(address => !address.Contains('/')))
        {
            scope.ActorOf(PropsOf(this, address), address);
        }
    }

    public async Task<Reply<TResponse>> AskAsync<TRequest, TResponse>(
        NodeId member, Question<TRequest, TResponse> question, TRequest request)
        where TResponse : class
    {
        if (member == Self)
        {
            var own = (Func<TRequest, Asker, Task<TResponse?>>)_handlers.Single(handler => handler.IsFor(question)).Typed;
            return new(await own(request, new(Self.Name, Address.AllSystems)));
        }

        var message = question.Encode(request);
        message.TryAdd(Cluster, group.ClusterId);
        message[From] = Self.Name;
        message[Addressee] = member.Name;
        return directory.SelectionOf(member, scope.PathOf(question.Address)) is { } receiver
            ? await question.SendAsync(scope.System, receiver, message)
            : default;
    }

    private static Props PropsOf(PeerCalls calls, string address)
    {
        var props = Props.Create(() => new AnswerActor(calls, address));
        var blocking = calls.HandlersAt(address).FirstOrDefault(handler => handler.Question.Dispatcher is not null);
        return blocking is null ? props : props.WithDispatcher(blocking.Question.Dispatcher);
    }

    private IEnumerable<string> Addresses() => _handlers.Select(handler => handler.Question.Address).Distinct();

    /// <summary>A question without a flag matches every message, so it comes last.</summary>
    private IEnumerable<Handler> HandlersAt(string address) =>
        _handlers.Where(handler => handler.Question.Address == address).OrderBy(handler => handler.Question.Flag is null);

    /// <summary>A node of another cluster may have taken a member's address. Read models name the ID in the journal, even if 0.</summary>
    private bool IsForThisMember(JsonObject message) =>
        (ulong?)message[Cluster] is { } cluster && (cluster == group.ClusterId || cluster == group.RecordedClusterId)
        && (string?)message[Addressee] == Self.Name;

    /// <summary>Stays silent about a question that is unknown or meant for another member.</summary>
    private async Task RespondAsync(string address, byte[] json, IActorRef sender)
    {
        try
        {
            var message = JsonNode.Parse(json)!.AsObject();
            if (HandlersAt(address).FirstOrDefault(each => each.Question.Matches(message)) is { } handler
                && (handler.Question.IsFromOutside || IsForThisMember(message)))
            {
                sender.Tell(await handler.OnWire(message, new((string?)message[From] ?? "", sender.Path.Address)), ActorRefs.NoSender);
            }
        }
        catch (Exception cause)
        {
            // Whatever has failed, the asking member decides what follows.
            scope.Log.Info("A question of {0} to {1} has failed: {2}", sender.Path.Address, address, cause.Message);
            sender.Tell(cause.Message, ActorRefs.NoSender);
        }
    }

    private sealed record Handler(Question Question, Delegate Typed, Func<JsonObject, Asker, Task<byte[]>> OnWire)
    {
        public bool IsFor(Question other) => (other.Address, other.Topic, other.Flag) == (Question.Address, Question.Topic, Question.Flag);
    }

    /// <summary>Receives the questions at one address. Handlers begin one at a time, in the order of arrival.</summary>
    private sealed class AnswerActor(PeerCalls calls, string address) : UntypedActor
    {
        protected override void PreStart()
        {
            foreach (var child in calls.Addresses().Where(other => other.StartsWith($"{address}/", StringComparison.Ordinal)))
            {
                Context.ActorOf(PropsOf(calls, child), child[(address.Length + 1)..]);
            }
        }

        protected override void OnReceive(object message)
        {
            if (message is byte[] json)
            {
                calls.RespondAsync(address, json, Sender).Observe("the response to a peer");
            }
            else
            {
                Unhandled(message);
            }
        }
    }
}
