using Akka.Actor;
using AkkaRaft.Core;
using AkkaRaft.Requests;

namespace AkkaRaft.Etcd;

/// <summary>Lists and changes members. A member's peer URL has the host and port of its Akka.Remote address.</summary>
internal static class ClusterService
{
    public static async ValueTask<StoreResponse> HandleAsync(EtcdCall call, IMessage request)
    {
        var (member, client) = (call.Member, call.Member.Client);
        if (request is MemberListRequest list)
        {
            // Clients such as Patroni list the members before they log in.
            return new(new MemberListResponse { Members = { await ListAsync(member, list.Linearizable) } }, 0);
        }

        await member.RequireRootAsync(call.Token);
        var status = await member.StatusAsync();
        switch (request)
        {
            case MemberAddRequest add:
                var address = AddressOf(add.PeerURLs, member, status, own: default);
                var name = await NameAtAsync(member, address);
                await client.AddMemberAsync(name, address, add.IsLearner);
                var members = await ListAsync(member);
                return new(new MemberAddResponse { Member = members.Find(each => each.Name == name.Value), Members = { members } }, 0);
            case MemberRemoveRequest remove:
                var others = (await ListAsync(member)).Where(each => each.ID != remove.ID);
                await client.RemoveMemberAsync(Find(remove.ID));
                return new(new MemberRemoveResponse { Members = { others } }, 0);
            case MemberUpdateRequest update:
                await client.MoveMemberAsync(Find(update.ID), AddressOf(update.PeerURLs, member, status, Find(update.ID)));
                return new(new MemberUpdateResponse { Members = { await ListAsync(member) } }, 0);
            case MemberPromoteRequest promote when status.Learners.Contains(Find(promote.ID)):
                await client.PromoteMemberAsync(Find(promote.ID));
                return new(new MemberPromoteResponse { Members = { await ListAsync(member) } }, 0);
            default:
                throw EtcdErrors.Of(StatusCode.FailedPrecondition, "can only promote a learner member");
        }

        ServerId Find(ulong id) => NameOf(id, status) ?? throw EtcdErrors.Of(StatusCode.NotFound, "member not found");
    }

    public static ServerId? NameOf(ulong id, RaftStatus status) =>
        status.Members.FirstOrDefault(each => LocalMember.IdOf(each.Id) == id)?.Id;

    private static async Task<List<Member>> ListAsync(LocalMember member, bool isLinearizable = true)
    {
        await (isLinearizable ? member.CatchUpAsync() : Task.CompletedTask);
        var status = await member.StatusAsync();
        return member.Peek(store => status.Members.Select(each => new Member
        {
            ID = LocalMember.IdOf(each.Id), Name = each.Id.Value, IsLearner = status.Learners.Contains(each.Id),
            PeerURLs = { Uri.TryCreate(each.Address, UriKind.Absolute, out var peer) ? [$"http://{peer.Authority}"] : [] },
            ClientURLs = { store.Metadata.Members.TryGetValue(each.Id.Value, out var published) ? published.ClientUrls : [] },
        }).OrderBy(each => each.ID).ToList());
    }

    private static string AddressOf(IList<string> urls, LocalMember member, RaftStatus status, ServerId own)
    {
        if (urls is not [var url] || !Uri.TryCreate(url, UriKind.Absolute, out var peer) || peer.Scheme is not ("http" or "https")
            || !url.EndsWith($":{peer.Port}", StringComparison.Ordinal))
        {
            throw EtcdErrors.Of(StatusCode.InvalidArgument, "given member URLs are invalid");
        }

        var local = ActorPath.Parse(member.Contact);
        var address = RaftMember.AddressIn(local.Address.WithHost(peer.Host).WithPort(peer.Port), local.ToStringWithoutAddress());
        var (candidate, known) = (new RaftMember(own, address), status.Members.Where(each => each.Address.Length > 0).ToList());
        var why = known.Exists(each => each.Id != own && each.ContactPath == candidate.ContactPath)
            ? "Peer URLs already exists"
            : MemberChecks.WhyNoAddress(candidate, known, local.Address.Protocol);
        return why is null ? address : throw EtcdErrors.Of(StatusCode.FailedPrecondition, why);
    }

    /// <summary>Asks the new member for its name, which etcd's request does not include. The member must already be running.</summary>
    private static async Task<ServerId> NameAtAsync(LocalMember member, string address)
    {
        try
        {
            var system = member.Client.System;
            var settings = RaftClientSettings.From(system.Settings.Config) with { Timeout = LocalMember.Timeout / 2 };
            using var probe = RaftClient.Create(system, settings, [address]);
            return (await probe.StatusAsync(address)).Server;
        }
        catch (ContactUnreachableException)
        {
            throw EtcdErrors.Of(StatusCode.FailedPrecondition, $"no server answers at {address}; start it with akka-raft.join = on first");
        }
    }
}
