using ActorCluster.Client;

namespace ActorCluster.Wallet;

internal sealed record Notice(string Owner, string Text);
internal sealed record Review(uint Amount);

/// <summary>An event may arrive twice, but its commit is applied together with its acknowledgement, and so only once.</summary>
internal class Bookkeeper : ITopicHandler<TopUp>, ITopicHandler<Sent>, ITopicHandler<Review>, ITopicHandler<Withdrawn>
{
    public async Task HandleAsync(TopicEvent<TopUp> topUp, CancellationToken stop) =>
        topUp.Commit.Append("accounts", topUp.Data.Owner, null, new Credited(topUp.Data.Amount));

    public async Task HandleAsync(TopicEvent<Sent> sent, CancellationToken stop) => sent.Commit
        .Append("accounts", sent.Data.To, null, new Credited(sent.Data.Amount))
        .Publish("notices", sent.Data.To, new Notice(sent.Data.To, $"{sent.Key} has sent you {sent.Data.Amount}"))
        .PublishLater("reviews", sent.Key, new Review(sent.Data.Amount), TimeSpan.FromDays(1));

    public async Task HandleAsync(TopicEvent<Review> review, CancellationToken stop) =>
        review.Commit.Publish("notices", review.Key, new Notice(review.Key, $"your transfer of {review.Data.Amount} was reviewed"));

    public async Task HandleAsync(TopicEvent<Withdrawn> withdrawn, CancellationToken stop) =>
        withdrawn.Commit.StartWorkflow(nameof(Payout), withdrawn.Data);
}
